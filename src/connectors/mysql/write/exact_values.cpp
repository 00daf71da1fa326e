// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/exact_values.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>

#include "rows/decimal_text.hpp"
#include "rows/value_patterns.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

template <class Number>
bool parse_whole_text(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

template <class... Arguments>
std::string printed_real(Arguments... arguments) {
  char buffer[400];
  return {buffer, std::to_chars(buffer, std::end(buffer), arguments...).ptr};
}

template <class Real>
bool gives_back_digits(Real stored, std::string_view number) {
  constexpr std::size_t kMaxDigits = 300;
  if (number.size() <= std::numeric_limits<Real>::digits10 && std::isnormal(stored)) return true;
  const auto digits = rows::significant_digits(number);
  if (digits == rows::significant_digits(printed_real(stored, std::chars_format::scientific))) return true;
  return digits.size() <= kMaxDigits &&
         digits == rows::significant_digits(printed_real(stored, std::chars_format::scientific,
                                                         static_cast<int>(digits.size()) - 1));
}

template <class Real>
Result<void> append_real_literal(std::string& sql, std::string_view number, const Column& column, bool may_round) {
  Real stored = 0;
  if (!parse_whole_text(number, stored)) return core::invalid_argument("is out of range for " + column.declared);
  // The server's own rounding for DOUBLE(M,D) can be off by the last bit.
  Real scaled = stored;
  if (column.length > 0)
    parse_whole_text(printed_real(stored, std::chars_format::fixed, static_cast<int>(column.scale)), scaled);
  const bool fits_scale =
      std::abs(scaled - stored) <= std::numeric_limits<double>::epsilon() * std::max<double>(std::abs(stored), 1);
  if (!may_round && (!fits_scale || !gives_back_digits(stored, number))) return would_be_rounded(column);
  sql += printed_real(static_cast<double>(stored), std::chars_format::scientific);
  return core::ok();
}

/// Removes a prefix of this form, in which 0 stands for any digit, and returns it. Empty: there is none.
std::string_view take_like(std::string_view& text, std::string_view form) {
  const auto head = text.substr(0, form.size());
  if (!std::ranges::equal(head, form, [](char c, char wanted) {
        return wanted == '0' ? c >= '0' && c <= '9' : c == wanted;
      }))
    return {};
  text.remove_prefix(head.size());
  return head;
}

int value_of_digits(std::string_view digits) {
  int value = 0;
  for (const char c : digits) value = c == ':' ? value : 10 * value + c - '0';
  return value;
}

struct TimeParts {
  std::string_view date{}, hour = "00", minute = ":00", second = ":00", fraction{};
  bool is_negative = false;
  int zone_minutes = 0;

  bool take_clock(std::string_view& text) {
    for (const auto* form : {"000", "00", "0"})
      if (hour = take_like(text, form); !hour.empty()) break;
    minute = take_like(text, ":00");
    second = take_like(text, ":00");
    if (second.empty()) second = ":00";
    else if (!take_like(text, ".").empty()) fraction = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(fraction.size());
    fraction = fraction.substr(0, fraction.find_last_not_of('0') + 1);
    return !hour.empty() && !minute.empty() && value_of_digits(minute) < 60 && value_of_digits(second) < 60;
  }

  bool parse(std::string_view text, bool has_date) {
    if (!has_date) {
      is_negative = !take_like(text, "-").empty();
      return take_clock(text) && text.empty();
    }
    date = take_like(text, "0000-00-00");
    if (date.empty() || text.empty()) return !date.empty();
    if ((take_like(text, "T").empty() && take_like(text, " ").empty()) || !take_clock(text) ||
        value_of_digits(hour) > 23)
      return false;
    if (text.empty() || text == "Z") return true;
    const int sign = text.front() == '-' ? -1 : 1;
    const auto zone_hours = take_like(text, sign < 0 ? "-00" : "+00");
    if (zone_hours.empty()) return false;
    zone_minutes = sign * (60 * value_of_digits(zone_hours.substr(1)) +
                           value_of_digits(take_like(text, text.starts_with(':') ? ":00" : "00")));
    return text.empty();
  }

  /// Up to the minutes. Empty: the date does not exist.
  std::string in_utc() const {
    const auto day = std::chrono::year(value_of_digits(date.substr(0, 4))) / value_of_digits(date.substr(5, 2)) /
                     value_of_digits(date.substr(8));
    if (!day.ok()) return {};
    const std::time_t seconds =
        ((std::chrono::sys_days(day).time_since_epoch().count() * 24 + value_of_digits(hour)) * 60 +
         value_of_digits(minute) - zone_minutes) *
        60;
    std::tm utc{};
    ::gmtime_r(&seconds, &utc);
    char text[64];
    std::snprintf(text, sizeof text, "%04d-%02d-%02d %02d:%02d", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                  utc.tm_hour, utc.tm_min);
    return text;
  }
};

/// Whether its literal has the same text, but for a T.
bool is_own_time_literal(std::string_view text, const Column& column) {
  constexpr std::size_t kWholeSeconds = 19;
  if (column.family == Family::date) return rows::is_time_like(text, "0000-00-00");
  if (column.family == Family::time || !rows::is_plain_timestamp(text)) return false;
  return text.size() == kWholeSeconds || (text.back() != '0' && text.size() <= kWholeSeconds + 1 + column.length);
}

}  // namespace

core::Error would_be_rounded(const Column& column) {
  return core::conflict("would be rounded or shortened in a column of type " + column.declared +
                        ": change the type, or add ?round=yes");
}

Result<void> append_number(std::string& sql, std::string_view number, const Column& column, bool may_round) {
  if (column.family == Family::float32) return append_real_literal<float>(sql, number, column, may_round);
  if (column.family == Family::float64) return append_real_literal<double>(sql, number, column, may_round);
  // Equal keys need equal literals, so trailing zeros are left out.
  const auto usual = column.family == Family::bit || column.data_type == std::string_view("year")
                         ? std::nullopt
                         : runtime::PlainNumber::of(number);
  if (usual && std::cmp_less_equal(usual->scale, column.scale)) {
    if (usual->scale > 0) number = number.substr(0, number.find_last_not_of('0') + 1);
    if (number.back() == '.') number.remove_suffix(1);
    sql += number;
    return core::ok();
  }
  constexpr std::size_t kMaxWholeDigits = 66;
  const auto plain = rows::without_exponent(number);  // with one, the server would read it as a double
  const auto point = std::min(plain.find('.'), plain.size());
  const auto scale = point == plain.size() ? 0 : plain.find_last_not_of('0') - point;
  // YEAR would take 26 for 2026, and BIT(64) would take -1 for its largest value.
  const bool is_misread =
      column.family == Family::bit ? plain.starts_with('-') : point < 4 && column.data_type == "year" && plain != "0";
  if (plain.empty() || point > kMaxWholeDigits || is_misread)
    return core::invalid_argument("is out of range for " + column.declared);
  if (scale <= column.scale) sql.append(plain, 0, scale == 0 ? point : point + 1 + scale);
  else if (may_round)
    sql += "round(" + plain.substr(0, point + column.scale + 2) + ", " + std::to_string(column.scale) + ")";
  else return would_be_rounded(column);
  return core::ok();
}

Result<void> append_time(std::string& sql, std::string_view text, const Column& column, bool may_round) {
  if (is_own_time_literal(text, column)) {
    const auto start = sql.size();
    sql += '\'';
    sql.append(text).push_back('\'');
    if (column.family != Family::date) sql[start + 11] = ' ';
    return core::ok();
  }
  TimeParts time;
  const bool has_date = column.family != Family::time;
  if (!time.parse(text, has_date))
    return core::invalid_argument(has_date ? "is not a date or time like 2026-04-03 17:30:00"
                                           : "is not a time like 17:30:00");
  const bool loses_clock = column.family == Family::date &&
                           value_of_digits(time.hour) + value_of_digits(time.minute) + value_of_digits(time.second) > 0;
  if (!may_round && (loses_clock || time.fraction.size() > column.length)) return would_be_rounded(column);
  sql += '\'';
  if (column.family == Family::date) {
    sql += time.date;
  } else if (time.zone_minutes == 0) {
    sql.append(time.date)
        .append(has_date           ? " "
                : time.is_negative ? "-"
                                   : "")
        .append(time.hour)
        .append(time.minute)
        .append(time.second);
  } else {
    const auto utc = time.in_utc();
    if (utc.empty()) return core::invalid_argument("is not a valid date");
    sql.append(utc).append(time.second);
  }
  if (const auto fraction = time.fraction.substr(0, column.length); !fraction.empty()) sql.append(".").append(fraction);
  sql += '\'';
  return core::ok();
}

bool fits_binary_json(std::string_view json) {
  std::size_t at = 0;
  for (auto number = runtime::next_json_number(json, at); !number.empty();
       number = runtime::next_json_number(json, at)) {
    std::int64_t negative = 0;
    std::uint64_t positive = 0;
    double real = 0;
    if (parse_whole_text(number, negative) || parse_whole_text(number, positive)) continue;
    if (!parse_whole_text(number, real) ||
        rows::significant_digits(number) != rows::significant_digits(printed_real(real, std::chars_format::scientific)))
      return false;
  }
  return true;
}

}  // namespace flexi::connectors::mysql
