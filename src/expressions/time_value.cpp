// SPDX-License-Identifier: Apache-2.0
#include "expressions/time_value.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <limits>

namespace flexi::expressions {

namespace {

constexpr std::int64_t kSecondsPerDay = 86'400, kInfiniteSeconds = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kYearsPerCycle = 400, kDaysPerCycle = 146'097;  // of leap years
constexpr std::int64_t kAttosecondsPerSecond = 1'000'000'000'000'000'000;

/// Days since 1970 in the proleptic Gregorian calendar, or none if the day does not exist.
std::optional<std::int64_t> days_of_date(std::int64_t year, std::int64_t month, std::int64_t day) {
  static constexpr std::array<int, 13> kDaysBefore{0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
  // Whole leap cycles make every year positive.
  constexpr std::int64_t kCycles = 25'000, kDaysBefore1970 = 719'162;
  if (month < 1 || month > 12) return std::nullopt;
  const bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
  const int length = kDaysBefore[month] - kDaysBefore[month - 1] + (is_leap && month == 2 ? 1 : 0);
  if (day < 1 || day > length) return std::nullopt;
  const auto years = year - 1 + kCycles * kYearsPerCycle;
  const auto new_year = years * 365 + years / 4 - years / 100 + years / 400 - kCycles * kDaysPerCycle;
  return new_year - kDaysBefore1970 + kDaysBefore[month - 1] + (is_leap && month > 2 ? 1 : 0) + day - 1;
}

class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : at_(text.data()), end_(text.data() + text.size()) {}

  std::optional<TimeValue> read() {
    const bool is_negative = accept('-');
    const bool has_plus = !is_negative && accept('+');
    const auto* first = at_;
    const auto number = digits(1, 7);
    const auto length = at_ - first;
    // Other numbers with hyphens, such as 12345-6-7, are codes.
    const int part_digits = length == 4 ? 1 : 2;
    const bool is_time =
        length >= 4 ? date(is_negative ? -number : number, part_digits) : !has_plus && time_of_day(number, is_negative);
    if (!is_time || has_failed_ || at_ != end_) return std::nullopt;
    return time_;
  }

 private:
  bool at_digit() const { return at_ != end_ && *at_ >= '0' && *at_ <= '9'; }

  bool accept(char c) {
    if (at_ == end_ || *at_ != c) return false;
    ++at_;
    return true;
  }

  bool accept(std::string_view word) {
    if (!std::string_view(at_, end_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }

  std::int64_t digits(int least, int most) {
    std::int64_t number = 0;
    int count = 0;
    for (; count < most && at_digit(); ++count) number = 10 * number + (*at_++ - '0');
    has_failed_ |= count < least;
    return number;
  }

  std::int64_t two_digits(std::int64_t largest) {
    const auto number = digits(2, 2);
    has_failed_ |= number > largest;
    return number;
  }

  bool date(std::int64_t year, int part_digits) {
    if (!accept('-')) return false;
    const auto month = digits(part_digits, 2);
    if (!accept('-')) return false;
    const auto day = digits(part_digits, 2);
    if (end_[-1] == 'C' && std::string_view(at_, end_).ends_with(" BC")) {
      year = 1 - year;
      end_ -= 3;
    }
    if (accept('T') || accept(' ') || accept('t')) {
      if (!clock(digits(1, 2)) || time_.seconds > kSecondsPerDay) return false;
      offset();
    }
    const auto days = days_of_date(year, month, day);
    time_.seconds += days.value_or(0) * kSecondsPerDay;
    return days.has_value();
  }

  /// MySQL's TIME may be negative or exceed a day. It then has seconds, unlike a score or an offset.
  bool time_of_day(std::int64_t hour, bool is_negative) {
    time_.kind = TimeValue::Kind::time_of_day;
    if (!clock(hour) || ((is_negative || time_.seconds > kSecondsPerDay) && !has_seconds_)) return false;
    if (!is_negative) {
      offset();
    } else if (time_.attoseconds == 0) {
      time_.seconds = -time_.seconds;
    } else {
      time_.seconds = -time_.seconds - 1;
      time_.attoseconds = kAttosecondsPerSecond - time_.attoseconds;
    }
    return true;
  }

  /// What follows the hour. As in PostgreSQL, a leap second is the first of the next minute.
  bool clock(std::int64_t hour) {
    if (!accept(':')) return false;
    time_.seconds = 60 * two_digits(59);
    has_seconds_ = accept(':');
    if (has_seconds_) time_.seconds += two_digits(60);
    if (has_seconds_ && (accept('.') || accept(','))) fraction();
    if (at_ != end_ && *at_ == ' ' && hour >= 1 && hour <= 12) {
      if (accept(" AM")) hour %= 12;
      else if (accept(" PM")) hour = hour % 12 + 12;
    }
    time_.seconds += 3600 * hour;
    return true;
  }

  void fraction() {
    has_failed_ |= !at_digit();
    for (auto unit = kAttosecondsPerSecond / 10; at_digit(); unit /= 10) time_.attoseconds += unit * (*at_++ - '0');
  }

  void offset() {
    if (at_ == end_) return;
    time_.has_offset = true;
    accept(' ');
    if (accept('Z') || accept('z') || accept("UTC") || accept("GMT")) return;
    const bool is_west = accept('-');
    has_failed_ |= !is_west && !accept('+');
    auto seconds = 3600 * two_digits(23);
    if (accept(':') || at_digit()) seconds += 60 * two_digits(59);
    if (accept(':')) seconds += two_digits(59);
    time_.seconds += is_west ? seconds : -seconds;
  }

  const char *at_, *end_;
  TimeValue time_;
  bool has_failed_ = false, has_seconds_ = false;
};

bool strip_ends(std::string_view& text, std::string_view prefix, std::string_view suffix) {
  if (text.size() < prefix.size() + suffix.size() || !text.starts_with(prefix) || !text.ends_with(suffix)) return false;
  text = text.substr(prefix.size(), text.size() - prefix.size() - suffix.size());
  return true;
}

/// Source: https://www.mongodb.com/docs/manual/reference/mongodb-extended-json/
std::optional<TimeValue> read_mongodb_date(std::string_view json) {
  if (!strip_ends(json, R"({"$date":)", "}")) return std::nullopt;
  if (strip_ends(json, "\"", "\"")) return TimeReader(json).read();
  strip_ends(json, R"({"$numberLong":")", "\"}");
  std::int64_t milliseconds = 0;
  const auto [end, error] = std::from_chars(json.data(), json.data() + json.size(), milliseconds);
  if (error != std::errc() || end != json.data() + json.size()) return std::nullopt;
  const auto borrowed = milliseconds % 1000 < 0 ? 1 : 0;
  return TimeValue{.has_offset = true,
                   .seconds = milliseconds / 1000 - borrowed,
                   .attoseconds = (milliseconds % 1000 + 1000L * borrowed) * (kAttosecondsPerSecond / 1000)};
}

}  // namespace

std::optional<TimeValue> TimeValue::read(std::string_view text) {
  constexpr std::size_t kShortestTime = 4;
  if (text.size() < kShortestTime) return std::nullopt;
  if (text.front() == '{') return read_mongodb_date(text);
  if (text.back() != 'y') return TimeReader(text).read();
  if (text == "infinity") return TimeValue{.seconds = kInfiniteSeconds};
  if (text == "-infinity") return TimeValue{.seconds = -kInfiniteSeconds};
  return std::nullopt;
}

int TimeValue::compare(const TimeValue& other) const {
  if (seconds != other.seconds) return seconds < other.seconds ? -1 : 1;
  if (attoseconds != other.attoseconds) return attoseconds < other.attoseconds ? -1 : 1;
  return 0;
}

std::string TimeValue::text() const {
  if (seconds == kInfiniteSeconds) return "infinity";
  if (seconds == -kInfiniteSeconds) return "-infinity";
  // The years of std::chrono end at 32767, so whole cycles are counted apart.
  constexpr auto kSecondsPerCycle = kDaysPerCycle * kSecondsPerDay;
  const std::chrono::sys_seconds in_cycle{std::chrono::seconds(seconds % kSecondsPerCycle)};
  const auto midnight = std::chrono::floor<std::chrono::days>(in_cycle);
  const std::chrono::year_month_day date(midnight);
  const auto year = static_cast<int>(date.year()) + seconds / kSecondsPerCycle * kYearsPerCycle;
  const auto of_day = static_cast<int>((in_cycle - midnight).count());
  std::array<char, 80> buffer{};
  std::snprintf(buffer.data(), buffer.size(), "%.4lld-%02u-%02uT%02d:%02d:%02d.%018lld", static_cast<long long>(year),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), of_day / 3600, of_day / 60 % 60,
                of_day % 60, static_cast<long long>(attoseconds));
  std::string result(buffer.data());
  result.erase(result.find_last_not_of('0') + 1);
  if (result.ends_with('.')) result.pop_back();
  return has_offset ? result + "Z" : result;
}

std::string TimeValue::sort_key() const {
  constexpr std::int64_t kFirstSecond = -62'135'596'800, kLastSecond = 253'402'300'799;  // of the years 1 to 9999
  constexpr std::size_t kDateAndSeparator = 11;
  if (kind == Kind::instant) return TimeValue{.seconds = std::clamp(seconds, kFirstSecond, kLastSecond)}.text();
  const TimeValue on_first_day{.seconds = std::clamp<std::int64_t>(seconds, 0, kSecondsPerDay - 1)};
  return on_first_day.text().substr(kDateAndSeparator);
}

}  // namespace flexi::expressions
