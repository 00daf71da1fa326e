// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/moment.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace flexi::runtime {
namespace {

const core::Timestamp kNow = core::parse_rfc3339("2026-11-24T09:30:00Z").value();

std::string read(const char* text, Zone zone = Zone::utc) {
  const auto moment = parse_moment(text, kNow, zone);
  return moment ? core::to_rfc3339(moment.value().time).substr(0, 19) + (moment.value().without_zone ? " without" : "")
                : "";
}

TEST(Moment, AsPeopleAndUrlsWriteIt) {
  const std::pair<const char*, const char*> table[] = {
      {"2026-11-24T09:30:00Z", "2026-11-24T09:30:00"},
      {"2026-11-24T09:30:00+02:00", "2026-11-24T07:30:00"},
      {"2026-11-24T09:30:00 02:00", "2026-11-24T07:30:00"},
      {"2026-11-24T09:30:00.5-0130", "2026-11-24T11:00:00"},
      {"2026-11-24 09:30+02", "2026-11-24T07:30:00"},
      {"2026-11-24 09:30", "2026-11-24T09:30:00 without"},
      {"2026-11-24", "2026-11-24T00:00:00 without"},
      {"1h", "2026-11-24T08:30:00"},
      {"30 min ago", "2026-11-24T09:00:00"},
      {"now", "2026-11-24T09:30:00"},
      {"Today", "2026-11-24T00:00:00 without"},
      {"yesterday", "2026-11-23T00:00:00 without"}};
  for (auto& [text, time] : table) EXPECT_EQ(read(text), time) << text;
  for (const char* wrong : {"", "soon", "30", "1764000000", "24.11.2026", "11/24/2026", "2026-13-01", "2026-11-24T",
                            "2026-11-24T25:00", "2026-11-24x", "9:30"})
    EXPECT_EQ(read(wrong), "") << wrong;
}

TEST(Moment, TheReadersClockIsToldFromUtc) {
  const std::string before = std::getenv("TZ") ? std::getenv("TZ") : "";
  ::setenv("TZ", "TST-2", 1);  // two hours before UTC
  ::tzset();
  EXPECT_EQ(read("2026-11-24 09:30", Zone::local), "2026-11-24T07:30:00 without");
  EXPECT_EQ(read("today", Zone::local), "2026-11-23T22:00:00 without");
  EXPECT_EQ(read("2026-11-24T09:30:00Z", Zone::local), "2026-11-24T09:30:00");
  before.empty() ? ::unsetenv("TZ") : ::setenv("TZ", before.c_str(), 1);
  ::tzset();
}

}  // namespace
}  // namespace flexi::runtime
