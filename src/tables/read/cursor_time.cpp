// SPDX-License-Identifier: Apache-2.0
#include "tables/read/cursor_time.hpp"

#include <algorithm>
#include <cstdio>

namespace flexi::tables {

CursorTime value_before(Type type, CursorTime time) {
  using std::chrono::days;
  time = std::clamp(time, kEarliestTime, kLatestTime);
  if (type == Type::date) return std::chrono::floor<days>(time) - days(1);
  return time - CursorTime::duration(1);
}

std::string cursor_time_text(Type type, CursorTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  char text[64];
  std::snprintf(text, sizeof text, "%04d-%02u-%02u %02ld:%02ld:%02ld.%06ld", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
  const std::string whole = text;
  return type == Type::date ? whole.substr(0, whole.find(' ')) : whole;
}

}  // namespace flexi::tables
