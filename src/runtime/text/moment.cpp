// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/moment.hpp"

#include <chrono>
#include <ctime>

#include "runtime/config/typed_values.hpp"
#include "runtime/config/units.hpp"

namespace flexi::runtime {

namespace {

using core::Timestamp;
using std::chrono::days;
using std::chrono::seconds;

constexpr std::size_t kDate = 10;  // characters of "2026-11-24"

/// What a clock in `zone` shows at a moment as if it were UTC's, and back.
Timestamp on_the_clock(Timestamp time, Zone zone) {
  if (zone == Zone::utc) return time;
  const auto since_1970 = std::chrono::system_clock::to_time_t(time);
  std::tm fields{};
  ::localtime_r(&since_1970, &fields);
  return std::chrono::system_clock::from_time_t(::timegm(&fields));
}
Timestamp off_the_clock(Timestamp shown, Zone zone) {
  if (zone == Zone::utc) return shown;
  const auto whole = std::chrono::floor<seconds>(shown);
  const auto since_1970 = std::chrono::system_clock::to_time_t(whole);
  std::tm fields{};
  ::gmtime_r(&since_1970, &fields);
  fields.tm_isdst = -1;
  return std::chrono::system_clock::from_time_t(::mktime(&fields)) + (shown - whole);
}

/// RFC 3339 of a time behind the date: "09:30", "09:30:00 01:00", "09:30+0100".
struct Clock {
  std::string time, offset;
};
Clock read_clock(std::string_view text) {
  const auto zone = std::min(text.find_first_of("+-Zz "), text.size());
  Clock clock{std::string(text.substr(0, zone)), std::string(trimmed(text.substr(zone)))};
  if (clock.time.size() == 5) clock.time += ":00";
  if (clock.offset.empty()) return clock;
  // A URL's "+" is a blank.
  if (clock.offset.front() >= '0' && clock.offset.front() <= '9') clock.offset.insert(0, 1, '+');
  if (clock.offset.size() == 3) clock.offset += ":00";
  if (clock.offset.size() == 5) clock.offset.insert(3, 1, ':');
  return clock;
}

core::Result<Moment> read_date(std::string_view text, Zone zone) {
  const std::string date(text.substr(0, kDate));
  const bool has_clock = text.size() > kDate + 1 && (text[kDate] == 'T' || text[kDate] == 't' || text[kDate] == ' ');
  if (!has_clock && text.size() > kDate) return core::invalid_argument("");
  const auto clock = has_clock ? read_clock(text.substr(kDate + 1)) : Clock{"00:00:00", ""};
  FLEXI_TRY(const auto time,
            core::parse_rfc3339(date + "T" + clock.time + (clock.offset.empty() ? "Z" : clock.offset)));
  if (!clock.offset.empty()) return Moment{time};
  return Moment{off_the_clock(time, zone), true};
}

}  // namespace

core::Result<Moment> parse_moment(std::string_view given, Timestamp now, Zone zone) {
  const auto text = trimmed(given);
  const auto word = in_lower_case(text);
  if (word == "now") return Moment{now};
  if (word == "today" || word == "yesterday") {
    const auto midnight = std::chrono::floor<days>(on_the_clock(now, zone)) - days(word == "today" ? 0 : 1);
    return Moment{off_the_clock(midnight, zone), true};
  }
  const auto span = trimmed(word.ends_with("ago") ? text.substr(0, text.size() - 3) : text);
  if (const auto ago = parse_duration(span); ago && !number_without_unit(span)) return Moment{now - *ago};
  if (auto moment = read_date(text, zone)) return moment;
  return core::invalid_argument(
      "a time must look like 2026-11-24T09:30:00Z (RFC 3339), 2026-11-24, 1h (ago), today or yesterday");
}

std::string told_as_utc(std::string_view name, Timestamp time) {
  return std::string(name) + " is taken as UTC: " + core::to_rfc3339(time);
}

}  // namespace flexi::runtime
