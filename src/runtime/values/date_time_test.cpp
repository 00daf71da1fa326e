// SPDX-License-Identifier: Apache-2.0
#include "runtime/values/date_time.hpp"

#include <gtest/gtest.h>

#include <ctime>
#include <random>
#include <string>

namespace flexi::runtime {
namespace {

TEST(DateTime, AgreesWithTheCLibrary) {
  constexpr std::int64_t kYear1000 = -30'610'224'000, kEndOf9999 = 253'402'300'799;
  std::mt19937_64 random(1);
  for (int i = 0; i < 2000; ++i) {
    const std::time_t seconds = std::uniform_int_distribution(kYear1000, kEndOf9999)(random);
    std::tm parts{};
    char wanted[32];
    std::strftime(wanted, sizeof wanted, "%Y-%m-%dT%H:%M:%S.25Z", ::gmtime_r(&seconds, &parts));
    const auto ticks = seconds * kMicros + kMicros / 4;
    std::string printed;
    DateTime::of_ticks(DateTime::Form::utc, ticks, kMicros).append_to(printed);
    ASSERT_EQ(printed, wanted);
    ASSERT_EQ(DateTime::parse(wanted).value().micro_ticks(), ticks) << wanted;
  }
}

TEST(DateTime, ReadsBackAnyYear) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 2000; ++i) {
    const auto ticks = static_cast<std::int64_t>(random()) >> (i % 20);
    std::string text;
    DateTime::of_ticks(DateTime::Form::utc, ticks, kMicros).append_to(text);
    const auto read = DateTime::parse_extended(text).value_or(DateTime());
    ASSERT_EQ(read.ticks(kMicros), ticks) << text;
    ASSERT_EQ(read.form, DateTime::Form::utc) << text;
  }
}

TEST(DateTime, OnlyTheExtendedFormTakesRareSpellings) {
  for (const auto* text : {"1969-12-31 24:00", "1970-01-01T00:53:28+00:53:28", "+01970-01-01"}) {
    EXPECT_FALSE(DateTime::parse(text)) << text;
    EXPECT_EQ(DateTime::parse_extended(text).value_or(DateTime{.seconds = 1}).ticks(1), 0) << text;
  }
  for (const auto* text : {"", "2026-02-29", "2026-13-01", "2026-01-01T10:60", "2026-01-01T10:00:00.1234567891"})
    EXPECT_FALSE(DateTime::parse(text) || DateTime::parse_extended(text)) << text;
}

TEST(DateTime, ACountIsExactOrMissing) {
  EXPECT_EQ(DateTime::of_ticks(DateTime::Form::utc, -1500, kMicros).ticks(kNanos), -1'500'000);
  EXPECT_FALSE(DateTime::of_ticks(DateTime::Form::utc, -1500, kMicros).ticks(kMillis));
  EXPECT_FALSE(DateTime::of_ticks(DateTime::Form::utc, INT64_MAX, kMicros).ticks(kNanos));
}

TEST(DateTime, AClockHasTheDigitsThatItNeeds) {
  const auto clock = [](auto... parts) {
    std::string text;
    append_clock(text, parts...);
    return text;
  };
  EXPECT_EQ(clock(3'020'400, 0), "839:00:00");
  EXPECT_EQ(clock(10, 0, 3U), "00:00:10.000");
  EXPECT_EQ(clock(10, 120'000, 3U), "00:00:10.00012");
}

TEST(DateTime, AClockMayExceedADayAndBeNegative) {
  EXPECT_EQ(clock_ticks("838:59:59", 1), 3'020'399);
  EXPECT_EQ(clock_ticks("-00:00:01.5", kMillis), -1'500);
  for (const auto* text : {"", "-", "12", "1:60:00", "--1:00:00", "1:00:00.0000001", "1:00:00Z", "4000000000:00:00"})
    EXPECT_FALSE(clock_ticks(text, kMicros)) << text;
}

}  // namespace
}  // namespace flexi::runtime
