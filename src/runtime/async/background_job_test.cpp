// SPDX-License-Identifier: Apache-2.0
#include "runtime/async/background_job.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace flexi::runtime {
namespace {

TEST(BackgroundJob, JobsRunInOrderAndEndBeforeTheirOwner) {
  std::vector<int> done, expected;
  {
    BackgroundJob job;
    for (int number = 0; number < 200; ++number) {
      expected.push_back(number);
      ASSERT_TRUE(job.start([&done, number]() -> core::Result<void> {
        done.push_back(number);
        return core::ok();
      }));
    }
  }
  EXPECT_EQ(done, expected);
}

TEST(BackgroundJob, AFailureIsReportedInsteadOfTheNextJob) {
  BackgroundJob job;
  ASSERT_TRUE(job.start([] { return core::unavailable("first"); }));
  const auto started = job.start([] { return core::unavailable("second"); });
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().message, "first");
  EXPECT_TRUE(job.finish());
}

}  // namespace
}  // namespace flexi::runtime
