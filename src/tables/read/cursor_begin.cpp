// SPDX-License-Identifier: Apache-2.0
#include "tables/read/cursor_begin.hpp"

#include <charconv>
#include <optional>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/moment.hpp"

namespace flexi::tables {

using core::Result;

namespace {

std::optional<std::int64_t> whole_number_of(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (failure != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

/// Not "today" or "7d", which would depend on the zone of this process and on when its first run succeeds.
std::optional<runtime::Moment> absolute_moment_of(std::string_view text) {
  constexpr std::size_t kYearDigits = 4;
  if (text.find('-') != kYearDigits) return std::nullopt;
  const auto moment = runtime::parse_moment(text, {});
  return moment ? std::optional(moment.value()) : std::nullopt;
}

/// core::Timestamp holds any year before 1678 or after 2261 as one of its limits.
CursorTime widen_limits(core::Timestamp time) {
  const auto micros = std::chrono::floor<CursorTime::duration>(time);
  if (micros < std::chrono::sys_days(std::chrono::year(1678) / 1 / 1)) return kEarliestTime;
  if (micros >= std::chrono::sys_days(std::chrono::year(2262) / 1 / 1)) return kLatestTime;
  return micros;
}

}  // namespace

void CursorBegin::describe(runtime::OptionVisitor& v) {
  v.field("begin", text,
          "Where a cursor starts the first time: earliest, latest, or the lowest number, date or time to read",
          {.never_empty = true});
}

Result<void> CursorBegin::parse() {
  const auto word = runtime::in_lower_case(text);
  if (word == "earliest") {
    kind = Kind::earliest;
  } else if (word == "latest") {
    kind = Kind::latest;
  } else if (const auto whole = whole_number_of(text)) {
    kind = Kind::number;
    number = *whole;
  } else if (const auto moment = absolute_moment_of(text)) {
    kind = moment->without_zone ? Kind::local_time : Kind::zoned_time;
    time = widen_limits(moment->time);
  } else {
    return core::invalid_argument("option begin must be earliest, latest, or a value of the cursor such as 1000, "
                                  "2026-04-03 or 2026-04-03T09:30:00, not \"" +
                                  text + "\"");
  }
  return core::ok();
}

Result<void> CursorBegin::check_fits(Type type, const std::string& cursor) const {
  if (kind == Kind::earliest || kind == Kind::latest) return core::ok();
  const auto misfit = [&](const char* values, const char* wanted) {
    return core::invalid_argument(cursor + " has " + values + ", so begin=" + text + " does not fit: write " + wanted);
  };
  const bool is_date = kind == Kind::local_time && time == std::chrono::floor<std::chrono::days>(time);
  switch (type) {
    case Type::integer:
      if (kind == Kind::number) return core::ok();
      return misfit("numbers", "a whole number, such as begin=1000");
    case Type::date:
      if (is_date) return core::ok();
      return misfit("dates", "a date, such as begin=2026-04-03");
    case Type::timestamp:
      if (kind == Kind::local_time) return core::ok();
      return misfit("times without a zone", "the time as the column stores it, such as begin=2026-04-03T09:30:00");
    case Type::timestamptz:
      if (is_time()) return core::ok();
      return misfit("times", "a date or a time, such as begin=2026-04-03T09:30:00Z");
    default: return misfit("neither numbers, dates nor times", "begin=earliest or begin=latest");
  }
}

Result<void> CursorBegin::check_unused(const std::string& source) const {
  if (kind == Kind::earliest) return core::ok();
  return core::invalid_argument(source + ": the option begin requires ?cursor= with an integer, date or time column");
}

}  // namespace flexi::tables
