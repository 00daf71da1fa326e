// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "core/step_errors.hpp"
#include "pipeline/scheduler.hpp"
#include "pipeline/spec.hpp"

namespace flexi::pipeline {

/// Decides when a destination, or one of its records, is tried again.
/// Lifetime/threads: the sender's task; held_until() on any thread
class RetrySchedule {
 public:
  explicit RetrySchedule(Scheduler& scheduler) : scheduler_(scheduler) {}

  void set_policy(const RetryPolicy& policy) { policy_ = policy; }

  /// @param failures those that may be the record's fault
  bool is_exhausted(std::int64_t failures) const {
    return policy_.max_attempts > 0 && failures >= policy_.max_attempts;
  }
  /// For a record that has just failed.
  core::Timestamp next_attempt(std::int64_t attempts, const core::Error& error) {
    return std::max(after_delay(attempts, error), held_until());
  }

  /// Delays all records until retry_at().
  void back_off(const core::Error& error) { retry_at_ = after_delay(++failures_, error); }
  void end_back_off() { retry_at_ = {}; }
  core::Timestamp retry_at() const { return retry_at_; }
  /// The next back-off is the shortest again.
  void report_progress() { failures_ = 0; }
  bool is_failing() const { return failures_ > 0; }

  /// For Retry-After.
  void hold_until(core::Timestamp time) { held_until_ = std::max(held_until(), time); }
  void end_hold() { held_until_ = core::Timestamp{}; }
  core::Timestamp held_until() const { return held_until_; }

 private:
  core::Timestamp after_delay(std::int64_t failures, const core::Error& error) {
    constexpr std::chrono::milliseconds kLongestIsolatedDelay{500};
    auto delay = policy_.backoff.delay(failures, static_cast<double>(scheduler_.random() % 1001) / 1000);
    if (error.code == core::kMessageIsolated)
      delay = std::min(delay, std::max(kLongestIsolatedDelay, policy_.backoff.first));
    return scheduler_.now() +
           (error.retry_after ? std::max(delay, std::min(*error.retry_after, policy_.backoff.longest)) : delay);
  }

  Scheduler& scheduler_;
  RetryPolicy policy_;
  std::int64_t failures_ = 0;  ///< of the destination, in a row
  core::Timestamp retry_at_{};
  std::atomic<core::Timestamp> held_until_{};
};

}  // namespace flexi::pipeline
