// SPDX-License-Identifier: Apache-2.0
#include "connectors/cron/schedule.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

#include "core/timestamp.hpp"

namespace flexi::connectors::cron {
namespace {

using Times = std::vector<std::string>;

/// The first ones behind a moment.
Times times(const char* schedule, const char* after, std::size_t count, const char* zone = "Europe/Berlin") {
  const auto parsed = Schedule::parse(schedule, zone).value();
  Times found;
  auto last = parsed.moment(std::chrono::floor<std::chrono::seconds>(core::parse_rfc3339(after).value()));
  for (auto next = parsed.next(last); next && found.size() < count; next = parsed.next(last)) {
    found.push_back(next->text);
    last = *next;
  }
  return found;
}

TEST(Schedule, KnowsItsFields) {
  EXPECT_EQ(times("0 7 * * 1-5", "2026-12-18T06:00:00Z", 2),
            (Times{"2026-12-21T07:00:00+01:00", "2026-12-22T07:00:00+01:00"}));
  EXPECT_EQ(times("*/25 8,20-21 * * *", "2026-12-21T08:00:00+01:00", 4),
            (Times{"2026-12-21T08:25:00+01:00", "2026-12-21T08:50:00+01:00", "2026-12-21T20:00:00+01:00",
                   "2026-12-21T20:25:00+01:00"}));
  EXPECT_EQ(times("0 0 1 Jan,jul *", "2026-12-21T00:00:00Z", 2),
            (Times{"2027-01-01T00:00:00+01:00", "2027-07-01T00:00:00+02:00"}));
  EXPECT_EQ(times("0 0 29 2 *", "2026-12-21T00:00:00Z", 1), (Times{"2028-02-29T00:00:00+01:00"}));
  // A Friday, or a 13th
  EXPECT_EQ(times("0 0 13 * fri", "2026-11-11T00:00:00Z", 3, "UTC"),
            (Times{"2026-11-13T00:00:00+00:00", "2026-11-20T00:00:00+00:00", "2026-11-27T00:00:00+00:00"}));
  for (auto* sunday : {"0 0 * * 0", "0 0 * * 7", "0 0 * * Sun", "@weekly", " @WEEKLY "})
    EXPECT_EQ(times(sunday, "2026-12-21T00:00:00Z", 1, "UTC"), (Times{"2026-12-27T00:00:00+00:00"})) << sunday;
  EXPECT_EQ(times("0 0 * * sat-sun", "2026-12-21T00:00:00Z", 3, "UTC"),
            (Times{"2026-12-26T00:00:00+00:00", "2026-12-27T00:00:00+00:00", "2027-01-02T00:00:00+00:00"}));
}

TEST(Schedule, APosixRuleInTzEqualsItsZone) {
  ::setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
  ::tzset();
  for (const auto* schedule : {"0,10,40 1-3 * * *", "30 * * * *"})
    for (const auto* after : {"2026-03-28T20:00:00Z", "2026-10-24T20:00:00Z"})
      EXPECT_EQ(times(schedule, after, 20, ""), times(schedule, after, 20));
  EXPECT_EQ(unknown_local_zone(), "");
  ::unsetenv("TZ");
  ::tzset();
}

TEST(Schedule, TimesThatClocksSkipComeWhenTheyHave) {
  EXPECT_EQ(times("10,40 2 * * *", "2026-03-28T12:00:00+01:00", 3),
            (Times{"2026-03-29T03:00:00+02:00", "2026-03-29T03:00:00+02:00", "2026-03-30T02:10:00+02:00"}));
  EXPECT_EQ(times("30 * * * *", "2026-03-29T01:00:00+01:00", 2),
            (Times{"2026-03-29T01:30:00+01:00", "2026-03-29T03:30:00+02:00"}));
}

TEST(Schedule, TimesThatClocksRepeatComeOnce) {
  EXPECT_EQ(times("10,40 2 * * *", "2026-10-25T02:00:00+02:00", 3),
            (Times{"2026-10-25T02:10:00+02:00", "2026-10-25T02:40:00+02:00", "2026-10-26T02:10:00+01:00"}));
  // It came an hour ago.
  EXPECT_EQ(times("40 2 * * *", "2026-10-25T02:20:00+01:00", 1), (Times{"2026-10-26T02:40:00+01:00"}));
  EXPECT_EQ(times("30 * * * *", "2026-10-25T02:00:00+02:00", 3),
            (Times{"2026-10-25T02:30:00+02:00", "2026-10-25T02:30:00+01:00", "2026-10-25T03:30:00+01:00"}));
}

TEST(Schedule, NamesWhatIsWrong) {
  const auto said = [](const char* schedule, const char* zone = "UTC") {
    return Schedule::parse(schedule, zone).error().message;
  };
  EXPECT_EQ(said("0 25 * * *"), "the hour \"25\" must be 0 to 23, with - , * and /");
  EXPECT_EQ(said("0 0 * Foo *"), "the month \"Foo\" must be 1 to 12, or jan to dec, with - , * and /");
  EXPECT_EQ(said("0 0 31 2 *"), "never fires: there is no such day");
  EXPECT_TRUE(said("0 7 * *").starts_with("requires five fields"));
  for (auto* wrong : {"0 0 0 * *", "5-1 0 * * *", "*/0 * * * *", "1, * * * *", ",1 * * * *", "1-2-3 * * * *", "@reboot",
                      "", "-1 * * * *"})
    EXPECT_FALSE(Schedule::parse(wrong, "UTC")) << wrong;
  EXPECT_TRUE(said("@daily", "Europe/Bonn").starts_with("the time zone \"Europe/Bonn\" is unknown"));
}

}  // namespace
}  // namespace flexi::connectors::cron
