// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

#include "core/result.hpp"
#include "runtime/shared_arena.hpp"

namespace flexi::runtime {

/// Runs one job at a time on another thread, while its owner prepares the next. The thread starts with the first job.
/// Lifetime/threads: one owner at a time; the destructor waits for the job
class BackgroundJob {
 public:
  /// Waits for the previous job, and starts this one unless that has failed.
  core::Result<void> start(std::function<core::Result<void>()> job) {
    FLEXI_TRY(finish());
    if (!thread_.joinable()) thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    const std::lock_guard lock(mutex_);
    next_ = Task(std::move(job));
    result_ = next_.get_future();
    started_.notify_one();
    return core::ok();
  }

  bool is_running() const {
    return result_.valid() && result_.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
  }

  /// Waits for the job. Only the first call reports its error or exception.
  core::Result<void> finish() { return result_.valid() ? result_.get() : core::ok(); }

 private:
  using Task = std::packaged_task<core::Result<void>()>;

  void run(const std::stop_token& stop) {
    use_shared_arena();
    for (auto task = await_task(stop); task.valid(); task = await_task(stop)) std::exchange(task, {})();
  }

  Task await_task(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    started_.wait(lock, stop, [this] { return next_.valid(); });
    return std::move(next_);
  }

  std::mutex mutex_;
  std::condition_variable_any started_;
  Task next_;
  std::future<core::Result<void>> result_;
  std::jthread thread_;
};

}  // namespace flexi::runtime
