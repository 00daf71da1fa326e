// SPDX-License-Identifier: Apache-2.0
#include "engine/range_turns.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <vector>

#include "engine/parallel.hpp"

namespace flexi::engine {
namespace {

constexpr std::size_t kJobs = 4;
constexpr std::chrono::milliseconds kShortInterval{1};

TEST(RangeTurnsTest, ASinkThatWaitsGetsAllJobs) {
  RangeTurns turns([] { return false; }, 1, kShortInterval);
  std::latch all_running(kJobs);
  std::atomic<std::size_t> ended = 0;
  run_in_parallel(kJobs, kJobs, [&](std::size_t range) {
    turns.begin(range);
    EXPECT_EQ(ended, 0);
    all_running.arrive_and_wait();
    ++ended;
    turns.end();
  });
}

TEST(RangeTurnsTest, ASinkThatIsBehindGetsOneRangeAtATimeInOrder) {
  std::atomic<int> checks = 0;
  const auto is_behind = [&checks] {
    ++checks;
    checks.notify_all();
    return true;
  };
  RangeTurns turns(is_behind, 1, kShortInterval);
  std::vector<std::size_t> events;
  run_in_parallel(kJobs, kJobs, [&](std::size_t range) {
    turns.begin(range);
    events.push_back(range);
    if (range + 1 < kJobs) checks.wait(checks);  // until the next range has asked in vain
    events.push_back(range);
    turns.end();
  });
  EXPECT_EQ(events, (std::vector<std::size_t>{0, 0, 1, 1, 2, 2, 3, 3}));
}

}  // namespace
}  // namespace flexi::engine
