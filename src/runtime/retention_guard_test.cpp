// SPDX-License-Identifier: Apache-2.0
#include "runtime/retention_guard.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

struct RetentionGuardTest : testing::Test {
  RetentionGuardTest() { testing::internal::CaptureStderr(); }
  ~RetentionGuardTest() override {
    if (!read_) (void)said();
  }
  std::string said() {
    read_ = true;
    return testing::internal::GetCapturedStderr();
  }
  auto removing(std::uint64_t going, std::uint64_t there) {
    return [=, this]() -> core::Result<Removal> {
      ++asked_;
      return Removal{.going = going, .there = there, .owners = {"order", "stock"}};
    };
  }

  bool read_ = false;
  int asked_ = 0;
  RetentionGuard::Clock::time_point time_{};
  LogSink log_{LogLevel::info, LogFormat::json};
  std::optional<RetentionGuard> guard_{
      std::in_place, RetentionGuardOptions{.what = "log entries in ./data", .settings = "logs.retention_age"}, log_,
      [this] { return time_; }};
};

TEST_F(RetentionGuardTest, MoreThanHalfIsAnnouncedAndBeginsTenMinutesLater) {
  EXPECT_FALSE(guard_->may_remove(removing(39, 40)));
  time_ += 10min - 1s;
  EXPECT_FALSE(guard_->may_remove(removing(39, 40)));
  time_ += 1s;
  EXPECT_TRUE(guard_->may_remove(removing(39, 40)));
  EXPECT_EQ(asked_, 1);
  const auto log = said();
  for (auto* part :
       {"\"39 of 40 log entries in ./data\"", "\"order, stock\"", "\"10m\"", "another logs.retention_age; 0 keeps all"})
    EXPECT_THAT(log, HasSubstr(part));
  EXPECT_EQ(std::count(log.begin(), log.end(), '\n'), 1) << log;
}

TEST_F(RetentionGuardTest, HalfOrLessGoesAtOnce) {
  EXPECT_TRUE(guard_->may_remove(removing(20, 40)));
  EXPECT_TRUE(guard_->may_remove(removing(40, 40))) << "only the first run is a surprise";
  EXPECT_EQ(said(), "");
}

TEST_F(RetentionGuardTest, NothingThereIsNoSurprise) { EXPECT_TRUE(guard_->may_remove(removing(0, 0))); }

TEST_F(RetentionGuardTest, NothingGoesBeforeItWasCounted) {
  EXPECT_FALSE(guard_->may_remove([]() -> core::Result<Removal> { return core::unavailable("away"); }));
  EXPECT_TRUE(guard_->may_remove(removing(1, 40)));
}

TEST_F(RetentionGuardTest, WhatWasRemovedIsSaidOncePerRunAndMinute) {
  guard_->removed(200, false);
  guard_->removed(50, true);
  guard_->removed(3, true);
  time_ += 1min;
  guard_->removed(0, true);
  guard_->removed(4, true);
  guard_.reset();
  const auto log = said();
  for (auto* part : {"\"removed\":250,", "\"removed\":3,", "\"removed\":4,"}) EXPECT_THAT(log, HasSubstr(part));
  EXPECT_EQ(std::count(log.begin(), log.end(), '\n'), 3) << log;
}

}  // namespace
}  // namespace flexi::runtime
