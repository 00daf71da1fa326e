// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>

#include "core/source_lag.hpp"
#include "pipeline/scheduler.hpp"
#include "pipeline/status.hpp"

namespace flexi::pipeline {

/// Estimates how long a source's oldest unread record has been waiting, from the best that the source reports:
///
///   commit times       the age of the change that is being read
///   unread records     the time since the server first reported a record that is still unread
///   neither            the time since the source last had no more input
///
/// Lifetime/threads: any thread
class LagMeter : public core::LagObserver {
 public:
  explicit LagMeter(Scheduler& scheduler) : scheduler_(scheduler) {}

  void observe_commit_time(core::Timestamp time) override;
  void observe_backlog(bool has_more) override;
  void observe_partition_lag(std::optional<std::uint64_t> records) override;
  void observe_connection();
  /// The number of unread records is unknown until the next run reports it.
  void observe_failure();
  void observe_unread(std::uint64_t records);
  /// @param event_time of its last record; zero: it has none
  void observe_batch(std::uint64_t records, bool is_full, core::Timestamp event_time);

  /// Sets the fields of the lag.
  /// @param is_blocked it cannot see what arrives, so the lag grows until it commits more
  void describe_lag(SourceStatus& status, bool is_blocked) const;

 private:
  /// At this time, the server had the records up to `end`, counted as `read_` is.
  struct Sample {
    core::Timestamp at;
    std::uint64_t end;
  };
  void add_sample(std::uint64_t end);

  Scheduler& scheduler_;
  mutable std::mutex lag_mutex_;  ///< the members below
  std::optional<std::uint64_t> unread_;
  std::optional<core::Timestamp> behind_since_;
  std::deque<Sample> samples_;
  std::uint64_t read_ = 0;
  core::Timestamp event_time_{};
  bool is_known_ = false, has_backlog_ = false, is_per_member_ = false;
  bool is_first_backlog_ = true;  ///< it is older than the first sample
  mutable std::optional<core::Timestamp> blocked_since_;
  mutable std::uint64_t committed_when_described_ = 0;
};

}  // namespace flexi::pipeline
