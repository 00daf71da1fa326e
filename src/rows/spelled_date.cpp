// SPDX-License-Identifier: Apache-2.0
#include "rows/spelled_date.hpp"

#include <algorithm>
#include <chrono>

#include "runtime/config/typed_values.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::rows {

namespace {

struct DateScanner {
  std::string_view rest;

  bool take(std::string_view prefix) {
    if (!rest.starts_with(prefix)) return false;
    rest.remove_prefix(prefix.size());
    return true;
  }

  std::size_t count_digits() const {
    std::size_t count = 0;
    while (count < rest.size() && rest[count] >= '0' && rest[count] <= '9') ++count;
    return count;
  }

  bool take_number(auto& number, std::size_t min_digits, std::size_t max_digits) {
    const auto digits = count_digits();
    if (digits < min_digits || digits > max_digits) return false;
    number = 0;
    for (const char c : rest.substr(0, digits)) number = number * 10 + (c - '0');
    rest.remove_prefix(digits);
    return true;
  }

  bool take_month_name(unsigned& month) {
    constexpr std::string_view kMonths[] = {"january", "february", "march",     "april",   "may",      "june",
                                            "july",    "august",   "september", "october", "november", "december"};
    if (count_digits() > 0) return false;
    const auto word = runtime::in_lower_case(rest.substr(0, rest.find_first_of(" -/.,")));
    const auto* found = std::ranges::find_if(kMonths, [&word](auto name) { return name.starts_with(word); });
    if (word.size() < 3 || found == std::end(kMonths)) return false;
    month = static_cast<unsigned>(found - kMonths) + 1;
    rest.remove_prefix(word.size());
    return true;
  }

  bool take_date(SpelledDate& date) {
    if (take_month_name(date.first))
      return (take(" ") || take(". ")) && take_number(date.second, 1, 2) && (take(", ") || take(" ")) &&
             take_number(date.year, 4, 4);
    const auto separator = rest.substr(count_digits(), 1);
    const bool joins_numbers = separator == "/" || separator == "-" || separator == ".";
    date.has_dots = separator == ".";
    if (take_number(date.year, 4, 4)) {
      const std::size_t digits = separator == "." ? 2 : 1;  // 2020.1.3 is a version
      return joins_numbers && take(separator) && take_number(date.first, digits, 2) && take(separator) &&
             take_number(date.second, digits, 2);
    }
    if (!take_number(date.first, 1, 2) || !(joins_numbers || separator == " ") || !take(separator)) return false;
    date.second = date.first;
    date.needs_order = !take_month_name(date.first);
    if (date.needs_order && !(joins_numbers && take_number(date.second, 1, 2))) return false;
    return take(separator) && take_number(date.year, 4, 4);
  }

  bool take_clock(std::string& clock) {
    int hour = 0, minute = 0, second = 0, ignored = 0;
    if (!take_number(hour, 1, 2) || !take(":") || !take_number(minute, 2, 2)) return false;
    const bool has_seconds = take(":");
    if (has_seconds && !take_number(second, 2, 2)) return false;
    auto fraction = rest;
    if (has_seconds && take(".") && !take_number(ignored, 1, 6)) return false;
    fraction.remove_suffix(rest.size());
    take(" ");
    const bool is_afternoon = take("PM") || take("pm");
    if (is_afternoon || take("AM") || take("am")) {
      if (hour < 1 || hour > 12) return false;
      hour = hour % 12 + (is_afternoon ? 12 : 0);
    }
    runtime::append_clock(clock, (hour * 60 + minute) * 60 + second, 0);
    clock += fraction;
    return hour < 24 && minute < 60 && second < 60;
  }

  bool take_zone(std::string& zone) {
    take(" ");
    const auto text = rest;
    int hhmm = 0;
    if (!(take("+") || take("-")) || !take_number(hhmm, 4, 4)) return false;
    zone.append(text.substr(0, 3)).append(":").append(text.substr(3, 2));
    return hhmm / 100 < 15 && hhmm % 100 < 60;
  }
};

runtime::CivilDay spelled_day(const SpelledDate& date, SpelledDate::Order order) {
  if (date.needs_order && order == SpelledDate::Order::dmy) return {date.year, date.second, date.first};
  return {date.year, date.first, date.second};
}

}  // namespace

std::optional<SpelledDate> SpelledDate::parse(std::string_view text) {
  SpelledDate date;
  DateScanner scanner{runtime::trimmed(text)};
  if (!scanner.take_date(date)) return std::nullopt;
  const bool has_clock = scanner.take(" ") || scanner.take("T") || scanner.take(", ");
  if (has_clock && !scanner.take_clock(date.clock)) return std::nullopt;
  if (has_clock && !scanner.rest.empty() && !scanner.take_zone(date.zone)) return std::nullopt;
  if (!scanner.rest.empty()) return std::nullopt;
  return date;
}

bool SpelledDate::exists(Order order) const {
  // Other years are more likely parts of codes, such as 10-12-0457. Databases use 9999 for "no end".
  const bool is_usual_year = (year >= 1500 && year <= 2200) || year == 9999;
  const auto day = spelled_day(*this, order);
  return is_usual_year && (std::chrono::year(year) / std::chrono::month(day.month) / std::chrono::day(day.day)).ok();
}

std::string SpelledDate::iso_text(Order order, bool with_clock) const {
  std::string text;
  spelled_day(*this, order).append_to(text, year);
  if (with_clock) text.append("T").append(clock.empty() ? "00:00:00" : clock).append(zone);
  return text;
}

}  // namespace flexi::rows
