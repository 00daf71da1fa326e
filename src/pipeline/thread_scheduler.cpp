// SPDX-License-Identifier: Apache-2.0
#include <pthread.h>

#include <array>
#include <bit>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "core/random.hpp"
#include "pipeline/scheduler.hpp"

namespace flexi::pipeline {

namespace {

class ThreadTask final : public Scheduler::Task {
 public:
  ThreadTask(const char* name, Scheduler::Step step) : name_(name), step_(std::move(step)) {}
  ~ThreadTask() override { stop(); }

  void wake() override {
    {
      std::lock_guard lock(mutex_);
      if (stopping_ || std::exchange(woken_, true)) return;
      if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    }
    changed_.notify_one();
  }

  void stop() override {
    {
      std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable()) thread_.join();
  }

 private:
  void run() {
    ::pthread_setname_np(::pthread_self(), name_);
    const auto has_work = [this] { return woken_ || stopping_; };
    for (std::unique_lock lock(mutex_); !stopping_;) {
      woken_ = false;
      lock.unlock();
      const auto next = step_();
      lock.lock();
      if (next == Scheduler::kWhenWoken) changed_.wait(lock, has_work);
      else if (next != Scheduler::kAgain) changed_.wait_until(lock, next, has_work);
    }
  }

  const char* const name_;
  const Scheduler::Step step_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool woken_ = false, stopping_ = false;
  std::thread thread_;
};

class ThreadScheduler final : public Scheduler {
 public:
  std::unique_ptr<Task> create_task(const char* name, Step step) override { return std::make_unique<ThreadTask>(name, std::move(step)); }
  /// In the journal's resolution, so that a time is the same before and after a restart.
  core::Timestamp now() const override { return std::chrono::floor<std::chrono::microseconds>(std::chrono::system_clock::now()); }
  std::uint64_t random() override {
    std::array<std::uint8_t, 8> bytes{};
    core::fill_random(bytes);
    return std::bit_cast<std::uint64_t>(bytes);
  }
};

}  // namespace

std::unique_ptr<Scheduler> make_thread_scheduler() { return std::make_unique<ThreadScheduler>(); }

}  // namespace flexi::pipeline
