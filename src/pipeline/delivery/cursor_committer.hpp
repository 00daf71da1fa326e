// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "pipeline/cluster/lease.hpp"
#include "pipeline/delivery/window.hpp"
#include "pipeline/flow_metrics.hpp"
#include "pipeline/steps/forwarder.hpp"

namespace flexi::pipeline {

/// Commits a window's outcomes and all that accompanies them in one transaction, and then answers waiting callers.
/// After a failure, everything stays staged for the next commit.
/// Lifetime/threads: the sender's task; delivered() on any thread
class CursorCommitter {
 public:
  /// @param lease null outside a cluster
  CursorCommitter(Flow& flow, FlowMetrics& metrics, core::RowId cursor, Window& window, Lease* lease)
      : flow_(flow), metrics_(metrics), cursor_(cursor), window_(window), lease_(lease) {}

  // These take effect with the next commit.
  void count_attempt(const Window::Item& item) { redelivered_ += item.failures != nullptr; }
  void add_failed_attempt(core::AttemptRow attempt) { attempts_.push_back(std::move(attempt)); }
  void answer(core::Offset offset, core::Result<core::Reply> result) {
    for_waiters_.emplace_back(offset, std::move(result));
  }
  void pause(std::string reason);
  Forwarder& start_forwarding(const DestinationSpec& destination, const std::string& action) {
    return forwarder_.emplace(destination, action);
  }

  core::Result<void> commit();
  void commit_soon() { commit_at_ = Scheduler::kAgain; }
  /// For failed attempts, which are saved at intervals because an outage produces thousands.
  void commit_later();
  /// Timestamp::max(): nothing has changed.
  core::Timestamp commit_at() const { return commit_at_; }
  /// Logs a failure of the journal.
  /// @return when to try again
  core::Timestamp back_off(const core::Error& error);
  /// The deliveries that it has committed.
  std::uint64_t delivered() const { return delivered_; }
  void time_deliveries(runtime::Metrics::Histogram histogram) { delivery_seconds_ = histogram; }

 private:
  void observe_delivery_time();

  Flow& flow_;
  FlowMetrics& metrics_;
  const core::RowId cursor_;
  Window& window_;
  Lease* const lease_;

  std::optional<Forwarder> forwarder_;
  std::vector<core::AttemptRow> attempts_;
  std::string pause_;
  std::int64_t redelivered_ = 0;
  std::vector<std::pair<core::Offset, core::Result<core::Reply>>> for_waiters_;

  core::Timestamp committed_at_{}, commit_at_ = core::Timestamp::max();
  std::int64_t journal_failures_ = 0;
  std::atomic<std::uint64_t> delivered_ = 0;
  std::optional<runtime::Metrics::Histogram> delivery_seconds_;
};

}  // namespace flexi::pipeline
