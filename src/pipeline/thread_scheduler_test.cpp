// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <latch>
#include <thread>
#include <vector>

#include "pipeline/delivery/server_slots.hpp"
#include "pipeline/scheduler.hpp"

namespace flexi::pipeline {
namespace {

using Tasks = std::vector<std::unique_ptr<Scheduler::Task>>;

TEST(ThreadScheduler, BlockedTasksLeaveThreadsForOthers) {
  constexpr int kTasks = 60;
  std::latch all_running(kTasks);
  std::atomic<int> passed = 0;
  const auto scheduler = make_thread_scheduler();
  Tasks tasks;
  for (int i = 0; i < kTasks; ++i) {
    tasks.push_back(scheduler->create_task([&, waits = i % 2 == 0]() mutable {
      if (std::exchange(waits, false)) return scheduler->now() + std::chrono::milliseconds(1);
      all_running.arrive_and_wait();
      ++passed;
      return Scheduler::kWhenWoken;
    }));
    tasks.back()->wake();
  }
  all_running.wait();
  tasks.clear();
  EXPECT_EQ(passed, kTasks);
}

TEST(ThreadScheduler, NoWakeIsLostAndNoStepOverlapsItself) {
  constexpr int kWakes = 5'000;
  std::atomic<int> sent = 0, seen = 0, running = 0;
  const auto scheduler = make_thread_scheduler();
  const auto task = scheduler->create_task([&] {
    EXPECT_EQ(++running, 1);
    seen = sent.load();
    --running;
    return Scheduler::kWhenWoken;
  });
  const auto wake_often = [&] {
    for (int i = 0; i < kWakes; ++i) {
      ++sent;
      task->wake();
    }
  };
  const std::jthread first(wake_often), second(wake_often);
  while (seen < 2 * kWakes) std::this_thread::yield();
}

TEST(ServerSlots, FailingDestinationsGetOnlySomeAndWaitersAreWokenInTurn) {
  struct Waiter final : Scheduler::Task {
    explicit Waiter(ServerSlots& slots) : claim(slots, *this) {}
    void wake() override { is_woken = true; }
    void stop() override {}
    bool is_woken = false;
    ServerSlots::Claim claim;
  };
  ServerSlots slots;
  std::deque<Waiter> waiters;
  const auto acquire = [&](const char* address, bool is_failing) {
    return waiters.emplace_back(slots).claim.acquire(address, is_failing);
  };
  for (std::size_t i = 0; i < 8; ++i) EXPECT_EQ(acquire("db://a/locked", true), i < 6);
  for (std::size_t i = 0; i < 8; ++i) EXPECT_EQ(acquire("db://a/free", false), i < 6);
  EXPECT_TRUE(acquire("db://b/free", false));
  EXPECT_TRUE(acquire("file:///a", false));

  waiters[8].claim.release();
  waiters[6].claim.cancel();
  waiters[0].claim.release();
  for (std::size_t i = 0; i < waiters.size(); ++i) EXPECT_EQ(waiters[i].is_woken, i == 7 || i == 14) << i;
}

}  // namespace
}  // namespace flexi::pipeline
