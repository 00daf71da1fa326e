// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/side_requests.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace flexi::runtime {

namespace {

std::atomic<bool> is_thread_state_freed = false;

struct SlowThreadState {
  ~SlowThreadState() {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    is_thread_state_freed = true;
  }
};

TEST(SideRequests, EndOnlyAfterTheirThreadHasFreedItsState) {
  ASSERT_TRUE(start_side_request(SideRequest::cancel, [] { thread_local const SlowThreadState state; }));
  await_cancels();
  EXPECT_TRUE(is_thread_state_freed);
}

}  // namespace

}  // namespace flexi::runtime
