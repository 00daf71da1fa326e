// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>

namespace flexi::engine {

/// Lets only as many ranges be read at once as the destination keeps up with. Further readers would take processors
/// from its one connection, and sessions from the source, without ending the run any sooner.
/// Lifetime/threads: any thread
class RangeTurns {
 public:
  using Clock = std::chrono::steady_clock;

  /// @param is_sink_behind whether rows are waiting for it
  /// @param allowed at first
  /// @param interval between two increases
  explicit RangeTurns(std::function<bool()> is_sink_behind, std::size_t allowed,
                      Clock::duration interval = std::chrono::milliseconds(250))
      : is_sink_behind_(std::move(is_sink_behind)), interval_(interval), allowed_(allowed) {}

  /// Waits until the earlier ranges have begun, and there is room for this one.
  void begin(std::size_t range) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return next_ == range; });
    while (!changed_.wait_until(lock, checked_at_ + interval_, [this] { return running_ < allowed_; })) {
      checked_at_ = Clock::now();
      if (!is_sink_behind_()) ++allowed_;
    }
    ++next_;
    ++running_;
    changed_.notify_all();
  }

  void end() {
    const std::lock_guard lock(mutex_);
    --running_;
    if (allowed_ > 1 && is_sink_behind_()) --allowed_;
    changed_.notify_all();
  }

 private:
  const std::function<bool()> is_sink_behind_;
  const Clock::duration interval_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t next_ = 0, running_ = 0, allowed_;
  Clock::time_point checked_at_ = Clock::now();
};

}  // namespace flexi::engine
