// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "core/diagnostics.hpp"
#include "pipeline/cluster/lease.hpp"
#include "pipeline/delivery/crash_guard.hpp"
#include "pipeline/delivery/cursor_committer.hpp"
#include "pipeline/delivery/destination_health.hpp"
#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/delivery/retry_schedule.hpp"
#include "pipeline/delivery/window.hpp"
#include "pipeline/flow_metrics.hpp"

namespace flexi::pipeline {

inline constexpr std::size_t kMaxDeliveryRecords = 65'536, kMaxDeliveryBytes = 4 << 20;

/// What caused a failed attempt.
enum class Fault { record, maybe_record, destination };

/// Gives a cursor's unfinished records their outcomes, by the same rules for all ways of sending.
/// Lifetime/threads: the sender's task; describe() on any thread
class CursorState {
 public:
  using Item = Window::Item;

  /// @param writer Delivery::writer
  /// @param lease  null outside a cluster
  CursorState(Flow& flow, FlowMetrics& metrics, core::RowId cursor, std::string writer, std::shared_ptr<Lease> lease);

  Flow& flow() const { return flow_; }
  /// While it has a destination.
  core::Diagnostics diagnostics() const;
  const Environment& environment() const { return environment_; }
  core::Timestamp now() const { return environment_.scheduler.now(); }
  core::RowId id() const { return cursor_; }
  const std::string& writer() const { return writer_; }
  /// Delivery::action, which a rename must not change.
  const std::string& action() const { return action_; }
  Window& window() { return window_; }
  CursorCommitter& committer() { return committer_; }
  RetrySchedule& retries() { return retries_; }
  const CrashGuard& guard() const { return guard_; }
  const std::optional<DestinationSpec>& destination() const { return destination_; }
  /// @return whether it is another object than before
  bool adopt(std::optional<DestinationSpec> destination);
  bool may_send() const { return !lease_ || lease_->is_valid(now()); }
  bool is_forfeited() const { return lease_ && lease_->is_forfeited(); }

  core::Result<void> fill_window(std::size_t max_records, std::size_t max_bytes, Window::Storage storage);
  /// Commits the crash guard's mark, if one is needed.
  core::Result<void> arm(std::size_t records, core::Offset last);
  void disarm();

  /// Finishes a record that must not be sent, because it has expired or crashes the process.
  /// @return whether it did
  bool withhold(Item& item, const core::Entry& entry);
  void finish(Item& item, Outcome outcome);
  void filter(Item& item, const core::Entry& entry);
  void fail(Item& item, core::Error error, Fault fault, std::chrono::microseconds duration = {});
  /// DestinationStatus::max_age
  void set_max_age(std::chrono::milliseconds age) { max_age_ = age; }
  void count_control_event() { ++control_events_; }

  /// @return when to try again
  core::Timestamp report_journal_failure(const core::Error& error);

  /// Delays all records. The failure is recorded for the oldest, which holds up the others, and for those whose callers
  /// are waiting.
  void back_off(core::Error error);
  /// Makes all records due, even after a Retry-After.
  void end_back_off();
  /// @param error null: it works
  void report_health(const core::Error* error);
  /// Fills in what is not in its CursorRow.
  void describe(DestinationStatus& status) const;

 private:
  /// Reports each part that an expression reads, but that was not kept.
  void check_origin(const core::Entry& entry, DestinationSpec& destination) const;
  /// For a record whose caller waits for `stored`.
  /// @return false if another caller was answered `accepted`, or has a deadline after `time`
  bool abandon(const Item& item, const core::Entry& entry, core::Timestamp time);

  Flow& flow_;
  const Environment& environment_;
  FlowMetrics& metrics_;
  const core::RowId cursor_;
  const std::string writer_;
  const std::shared_ptr<Lease> lease_;

  Window window_;
  CrashGuard guard_;
  CursorCommitter committer_{flow_, metrics_, cursor_, window_, lease_.get()};
  bool is_failing_ = false;  ///< as the flow knows it
  RetrySchedule retries_{environment_.scheduler};
  DestinationHealth health_{environment_};

  std::optional<DestinationSpec> destination_;
  std::string action_;
  runtime::Metrics::Counter filtered_counter_;
  std::atomic<std::uint64_t> control_events_ = 0;
  std::atomic<core::Timestamp> oldest_{};
  std::atomic<std::chrono::milliseconds> max_age_{};
};

}  // namespace flexi::pipeline
