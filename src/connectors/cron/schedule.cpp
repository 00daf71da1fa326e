// SPDX-License-Identifier: Apache-2.0
#include "connectors/cron/schedule.hpp"

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <span>
#include <vector>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::cron {

using core::Result;

namespace {

constexpr std::int64_t kMinutesOfDay = 24 * 60;
constexpr int kMostDays = 9 * 366;  ///< a 29th of February may be eight years away
constexpr std::string_view kMonths[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                        "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::string_view kWeekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

struct Field {
  std::string_view name;
  int least, most;
  std::span<const std::string_view> names{};
};
constexpr Field kFields[] = {{"minute", 0, 59},
                             {"hour", 0, 23},
                             {"day of the month", 1, 31},
                             {"month", 1, 12, kMonths},
                             {"day of the week", 0, 7, kWeekdays}};

constexpr std::pair<std::string_view, std::string_view> kNicknames[] = {
    {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@hourly", "0 * * * *"}};

std::optional<int> number_of(const Field& field, std::string_view text) {
  const auto named = std::find(field.names.begin(), field.names.end(), runtime::in_lower_case(text));
  if (named != field.names.end()) return static_cast<int>(named - field.names.begin()) + field.least;
  int number = 0;
  const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), number);
  return ec == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

core::Error wrong(const Field& field, std::string_view part) {
  std::string names;
  if (!field.names.empty())
    names = ", or " + std::string(field.names.front()) + " to " + std::string(field.names.back());
  return core::invalid_argument("the " + std::string(field.name) + " \"" + std::string(part) + "\" must be " +
                                std::to_string(field.least) + " to " + std::to_string(field.most) + names +
                                ", with - , * and /");
}

/// "1-5", "*/15", "8,12-18/2"
template <std::size_t size>
Result<void> read_field(const Field& field, std::string_view text, std::bitset<size>& set) {
  if (text.empty() || text.ends_with(',')) return wrong(field, text);
  for (auto part : runtime::split(text, ",")) {
    const auto slash = part.find('/');
    const auto range = part.substr(0, slash);
    std::optional<int> first = field.least, last = field.most, step = 1;
    if (range != "*") {
      const auto dash = range.find('-');
      first = number_of(field, range.substr(0, dash));
      if (dash != range.npos) last = number_of(field, range.substr(dash + 1));
      else if (slash == part.npos) last = first;
      // "fri-sun"
      if (first && last && !field.names.empty() && field.least == 0 && *last == 0 && *first > 0) last = 7;
    }
    if (slash != part.npos) step = number_of({}, part.substr(slash + 1));
    if (!first || !last || !step || *first < field.least || *last > field.most || *first > *last || *step < 1)
      return wrong(field, part);
    for (int number = *first; number <= *last; number += *step) set.set(static_cast<std::size_t>(number));
  }
  return core::ok();
}

std::int64_t minute_of(cctz::civil_minute minute) { return minute - cctz::civil_minute(); }
std::int64_t day_of(std::int64_t minute) { return (minute >= 0 ? minute : minute - kMinutesOfDay + 1) / kMinutesOfDay; }

/// TZ, if it is set and names no zone file. cctz would then use UTC.
std::string unlisted_zone() {
  const char* variable = std::getenv("TZ");
  const std::string name = variable ? variable + (*variable == ':' ? 1 : 0) : "";
  cctz::time_zone zone;
  return name.empty() || name == "localtime" || cctz::load_time_zone(name, &zone) ? "" : name;
}

std::chrono::seconds local_offset(std::chrono::sys_seconds at) {
  const std::time_t time = at.time_since_epoch().count();
  std::tm fields{};
  ::localtime_r(&time, &fields);
  return std::chrono::seconds(fields.tm_gmtoff);
}

}  // namespace

std::string unknown_local_zone() {
  const auto name = unlisted_zone();
  const bool is_rule = name.find_first_of("0123456789") < name.find('/');
  return is_rule ? "" : name;
}

struct Schedule::Zone {
  cctz::time_zone zone;
  bool is_rule = false;  ///< TZ is a POSIX rule, such as CST-8, which only the C library reads

  cctz::time_zone at(std::chrono::sys_seconds time) const {
    return is_rule ? cctz::fixed_time_zone(local_offset(time)) : zone;
  }

  /// When the clock first shows this minute, or skips it.
  std::chrono::sys_seconds reaches(std::int64_t minute) const {
    if (!is_rule) {
      const auto found = zone.lookup(cctz::civil_second(cctz::civil_minute() + minute));
      return found.kind == cctz::time_zone::civil_lookup::SKIPPED ? found.trans : found.pre;
    }
    const std::chrono::sys_seconds shown{std::chrono::minutes(minute)};
    auto time =
        shown - std::max(local_offset(shown - std::chrono::days(1)), local_offset(shown + std::chrono::days(1)));
    while (time + local_offset(time) < shown) time += std::chrono::minutes(1);
    return time;
  }
};

Schedule::Schedule() : zone_(std::make_unique<Zone>()) {}
Schedule::~Schedule() = default;
Schedule::Schedule(Schedule&&) noexcept = default;

Result<Schedule> Schedule::parse(std::string_view text, const std::string& zone) {
  Schedule schedule;
  if (zone.empty()) *schedule.zone_ = {.zone = cctz::local_time_zone(), .is_rule = !unlisted_zone().empty()};
  else if (!cctz::load_time_zone(zone, &schedule.zone_->zone))
    return core::invalid_argument(
        "the time zone \"" + zone +
        "\" is unknown: write it like Europe/Berlin, and check that the package tzdata is installed");
  text = runtime::trimmed(text);
  for (auto& [nickname, meaning] : kNicknames)
    if (runtime::in_lower_case(text) == nickname) text = meaning;
  auto fields = runtime::split(text, " \t");
  std::erase(fields, std::string_view());
  if (fields.size() != std::size(kFields))
    return core::invalid_argument("requires five fields (minute, hour, day, month, day of the week), as in cron:0 7 * "
                                  "* 1-5, or one of @yearly, @monthly, @weekly, @daily, @hourly");
  FLEXI_TRY(read_field(kFields[0], fields[0], schedule.minutes_));
  FLEXI_TRY(read_field(kFields[1], fields[1], schedule.hours_));
  FLEXI_TRY(read_field(kFields[2], fields[2], schedule.days_));
  FLEXI_TRY(read_field(kFields[3], fields[3], schedule.months_));
  FLEXI_TRY(read_field(kFields[4], fields[4], schedule.weekdays_));
  if (schedule.weekdays_.test(7)) schedule.weekdays_.set(0);
  schedule.any_time_ = fields[0].starts_with('*') || fields[1].starts_with('*');
  schedule.any_day_ = fields[2].starts_with('*') || fields[4].starts_with('*');
  if (!schedule.next_minute(0)) return core::invalid_argument("never fires: there is no such day");
  return Result<Schedule>(std::move(schedule));
}

bool Schedule::has_day(std::int64_t day) const {
  const auto date = cctz::civil_day() + day;
  if (!months_.test(static_cast<std::size_t>(date.month()))) return false;
  const bool of_month = days_.test(static_cast<std::size_t>(date.day()));
  // Cctz begins with Monday.
  const bool of_week = weekdays_.test((static_cast<std::size_t>(cctz::get_weekday(date)) + 1) % 7);
  return any_day_ ? of_month && of_week : of_month || of_week;
}

bool Schedule::has_minute(std::int64_t minute) const {
  const auto day = day_of(minute), left = minute - day * kMinutesOfDay;
  return minutes_.test(static_cast<std::size_t>(left % 60)) && hours_.test(static_cast<std::size_t>(left / 60)) &&
         has_day(day);
}

/// By the clock's face alone.
std::optional<std::int64_t> Schedule::next_minute(std::int64_t after) const {
  auto minute = after + 1;
  for (int days = 0; days < kMostDays; ++days) {
    const auto tomorrow = (day_of(minute) + 1) * kMinutesOfDay;
    if (has_day(day_of(minute)))
      for (; minute < tomorrow; ++minute)
        if (has_minute(minute)) return minute;
    minute = tomorrow;
  }
  return std::nullopt;
}

Planned Schedule::moment(std::chrono::sys_seconds at) const {
  return {at, minute_of(cctz::civil_minute(cctz::convert(at, zone_->at(at)))),
          cctz::format("%Y-%m-%dT%H:%M:%S%Ez", at, zone_->at(at))};
}

Planned Schedule::planned(std::int64_t minute) const {
  auto planned = moment(zone_->reaches(minute));
  planned.minute = minute;
  return planned;
}

std::optional<Planned> Schedule::next(const Planned& after) const {
  if (!any_time_) {
    for (auto minute = next_minute(after.minute); minute; minute = next_minute(*minute))
      if (auto found = planned(*minute); found.at >= after.at)
        return found;  // else it is one of an hour that is repeated right now
    return std::nullopt;
  }
  // The clock alone counts: it is walked along, with what it skips and repeats. It is changed by quarters of an hour.
  const auto end = after.at + std::chrono::days(kMostDays);
  for (auto at = std::chrono::floor<std::chrono::minutes>(after.at) + std::chrono::minutes(1); at < end;) {
    const auto minute = minute_of(cctz::civil_minute(cctz::convert(at, zone_->at(at))));
    if (has_minute(minute)) return moment(at);
    at += std::chrono::minutes(has_day(day_of(minute)) ? 1 : 15 - minute % 15);
  }
  return std::nullopt;
}

}  // namespace flexi::connectors::cron
