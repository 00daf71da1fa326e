// SPDX-License-Identifier: Apache-2.0
#include "runtime/values/date_time.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "runtime/values/numbers.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::runtime {

namespace {

constexpr std::int64_t kDaysOf400Years = 146'097;  // std::chrono::year has only 16 bits

/// @return -1 unless there are two digits
int digit_pair(std::string_view text, std::size_t at) {
  if (at + 2 > text.size()) return -1;
  const auto tens = static_cast<unsigned>(text[at] - '0'), ones = static_cast<unsigned>(text[at + 1] - '0');
  return tens > 9 || ones > 9 ? -1 : static_cast<int>(tens * 10 + ones);
}

/// Consumes ":17" if it is there.
int take_sixtieths(std::string_view& text) {
  const int value = text.starts_with(':') ? digit_pair(text, 1) : -1;
  if (value < 0 || value > 59) return -1;
  text.remove_prefix(3);
  return value;
}

/// Reads eight characters at once.
/// @param pattern 0 stands for a digit
/// @return at each digit's byte, the number that it makes with the next one; none if they do not match
[[gnu::always_inline]] inline std::optional<std::uint64_t> digit_pairs(std::uint64_t text, const char* pattern) {
  constexpr std::uint64_t kEachByte = 0x0101'0101'0101'0101, kHighBits = 0x80 * kEachByte;
  const auto expected = load_bits<std::uint64_t>(pattern), digits = text ^ expected;
  const auto separators = (((expected ^ kEightZeros) + 0x7f * kEachByte) & kHighBits) >> 7;
  // A byte reaches its high bit if a digit is above 9, or a separator above 0.
  if ((((digits + 0x76 * kEachByte + 9 * separators) | digits) & kHighBits) != 0) return std::nullopt;
  return 10 * digits + (digits >> 8);
}

unsigned pair_at(std::uint64_t pairs, int position) { return pairs >> 8 * position & 0xff; }

bool take_clock(std::string_view& text, DateTime& moment) {
  if (text.size() < 5) return false;
  const bool has_seconds = text.size() >= 8 && text[5] == ':';
  char completed[] = "00:00:00";
  if (!has_seconds) text.copy(completed, 5);
  const auto pairs = digit_pairs(load_bits<std::uint64_t>(has_seconds ? text.data() : completed), "00:00:00");
  if (!pairs) return false;
  const auto hour = pair_at(*pairs, 0), minute = pair_at(*pairs, 3), second = pair_at(*pairs, 6);
  if (hour > 23 || minute > 59 || second > 59) return false;
  moment.seconds += hour * 3600 + minute * 60 + second;
  text.remove_prefix(has_seconds ? 8 : 5);
  if (!has_seconds || !text.starts_with('.')) return true;
  std::size_t i = 1;
  std::int64_t fraction = 0;
  for (const auto end = std::min<std::size_t>(text.size(), 10); i < end && text[i] >= '0' && text[i] <= '9'; ++i)
    fraction = 10 * fraction + (text[i] - '0');
  moment.nanos = fraction * static_cast<std::int64_t>(kPowersOfTen[10 - i]);
  text.remove_prefix(i);
  return i > 1;
}

bool apply_zone(std::string_view zone, DateTime& moment) {
  moment.form = zone.empty() ? DateTime::Form::local : DateTime::Form::utc;
  if (zone.empty() || zone == "Z") return true;
  const int sign = zone[0] == '+' ? 1 : zone[0] == '-' ? -1 : 0, hours = digit_pair(zone, 1);
  if (sign == 0 || hours < 0 || hours > 15) return false;
  zone.remove_prefix(3);
  const int minutes = zone.empty() ? 0 : take_sixtieths(zone);
  moment.seconds -= sign * (hours * 3600 + minutes * 60);
  return zone.empty();
}

std::pair<std::int64_t, std::int64_t> floor_divide(std::int64_t number, std::int64_t divisor) {
  const auto rest = number % divisor;
  return {number / divisor - (rest < 0), rest < 0 ? rest + divisor : rest};
}

/// Such as 2026-04-03 or 17:30:00.
template <int kFirstWidth>
char* write_triple(char* to, char separator, std::int64_t first, std::int64_t second, std::int64_t third) {
  constexpr std::int64_t kLimit = kFirstWidth == 4 ? 10'000 : 100;
  const bool is_usual = first >= 0 && first < kLimit;
  const auto digits = eight_digits(static_cast<std::uint64_t>((is_usual ? first : 0) * 10'000 + second * 100 + third));
  to = is_usual ? write_last_digits(to, digits, kFirstWidth + 4) - 4 : write_integer(to, first);
  to[0] = separator;
  write_last_digits(to + 1, digits, 4);
  to[3] = separator;
  return write_last_digits(to + 4, digits, 2);
}

char* write_clock(char* to, std::int64_t seconds) {
  return write_triple<2>(to, ':', seconds / 3600, seconds / 60 % 60, seconds % 60);
}

/// Without trailing zeros.
char* write_fraction(char* to, std::int64_t nanos) {
  if (nanos == 0) return to;
  const auto count = static_cast<std::uint64_t>(nanos), digits = eight_digits(count % kNineDigits);
  to[0] = '.';
  to[1] = static_cast<char>('0' + count / kNineDigits);
  return write_last_digits(to + 2, digits, 8) - std::countl_zero(digits) / 8;
}

struct ExtendedScanner {
  std::string_view rest;
  bool is_valid = true;

  bool skip(std::string_view prefix) {
    const bool found = rest.starts_with(prefix);
    if (found) rest.remove_prefix(prefix.size());
    return found;
  }
  /// 0: there is none.
  int sign() { return skip("-") ? -1 : skip("+") ? 1 : 0; }
  std::string_view digits() {
    const auto found = rest.substr(0, std::min<std::size_t>(rest.find_first_not_of("0123456789"), 9));
    is_valid &= skip(found) && !found.empty();
    return found;
  }
  std::int64_t number(std::int64_t max) {
    const auto found = parse_int64(digits()).value_or(0);
    is_valid &= found <= max;
    return found;
  }
  std::int64_t clock() {
    auto seconds = number(24) * 3600;
    if (skip(":")) seconds += number(59) * 60;
    return seconds + (skip(":") ? number(59) : 0);
  }
};

}  // namespace

[[gnu::flatten]] std::optional<DateTime> DateTime::parse(std::string_view text) {
  DateTime moment{.form = Form::time};
  if (text.size() > 2 && text[2] == ':')
    return take_clock(text, moment) && text.empty() ? std::optional(moment) : std::nullopt;
  if (text.size() < 10) return std::nullopt;
  const auto pairs = digit_pairs(load_bits<std::uint64_t>(text.data()), "0000-00-");
  const int day = digit_pair(text, 8);
  if (!pairs || day < 1) return std::nullopt;
  const auto year = pair_at(*pairs, 0) * 100 + pair_at(*pairs, 2), month = pair_at(*pairs, 5);
  const auto date = std::chrono::year(static_cast<int>(year)) / static_cast<int>(month) / day;
  if (year == 0 || month < 1 || month > 12 || (day > 28 && !date.ok())) return std::nullopt;
  moment = {.seconds = std::chrono::sys_days(date).time_since_epoch().count() * kSecondsPerDay};
  if (text.size() == 10) return moment;
  if (text[10] != 'T' && text[10] != ' ') return std::nullopt;
  text.remove_prefix(11);
  return take_clock(text, moment) && apply_zone(text, moment) ? std::optional(moment) : std::nullopt;
}

std::optional<DateTime> DateTime::parse_extended(std::string_view text) {
  if (const auto usual = parse(text); usual && usual->form != Form::time) return usual;
  ExtendedScanner scanner{.rest = text};
  const int year_sign = scanner.sign() < 0 ? -1 : 1;
  const auto year = year_sign * scanner.number(INT64_MAX);
  const auto month = scanner.skip("-") ? scanner.number(12) : 0;
  const auto day = scanner.skip("-") ? scanner.number(31) : 0;
  DateTime moment;
  if (scanner.rest != " BC" && (scanner.skip("T") || scanner.skip(" ")))
    moment = {.form = Form::local, .seconds = scanner.clock()};
  if (scanner.skip("."))
    moment.nanos = parse_int64((std::string(scanner.digits()) + "000000000").substr(0, 9)).value_or(0);
  const int zone_sign = scanner.sign();
  if (zone_sign != 0) moment.seconds -= zone_sign * scanner.clock();
  if (zone_sign != 0 || scanner.skip("Z")) moment.form = Form::utc;
  const auto [cycles, year_of_cycle] = floor_divide(scanner.skip(" BC") ? 1 - year : year, 400);
  if (!scanner.is_valid || !scanner.rest.empty()) return std::nullopt;

  const auto date =
      std::chrono::year(static_cast<int>(year_of_cycle)) / static_cast<int>(month) / static_cast<int>(day);
  if (!date.ok()) return std::nullopt;
  moment.seconds +=
      (cycles * kDaysOf400Years + std::chrono::sys_days(date).time_since_epoch().count()) * kSecondsPerDay;
  return moment;
}

DateTime DateTime::of_ticks(Form form, std::int64_t ticks, std::int64_t per_second) {
  const auto [whole, fraction] = floor_divide(ticks, per_second);
  return {.form = form, .seconds = whole, .nanos = fraction * (kNanos / per_second)};
}

std::optional<std::int64_t> DateTime::ticks(std::int64_t per_second) const {
  const auto unit = kNanos / per_second;
  const auto count = Wide{seconds} * per_second + nanos / unit;
  if (nanos % unit != 0 || count < INT64_MIN || count > INT64_MAX) return std::nullopt;
  return static_cast<std::int64_t>(count);
}

std::optional<std::int64_t> DateTime::micro_ticks() const {
  return nanos % 1000 == 0 ? std::optional(seconds * kMicros + nanos / 1000) : std::nullopt;
}

std::optional<std::int64_t> DateTime::nano_ticks() const {
  const auto ticks = Wide{seconds} * kNanos + nanos;
  return ticks >= -INT64_MAX && ticks <= INT64_MAX ? std::optional(static_cast<std::int64_t>(ticks)) : std::nullopt;
}

CivilDay DateTime::civil_day() const {
  const auto [cycles, day_of_cycle] = floor_divide(floor_divide(seconds, kSecondsPerDay).first, kDaysOf400Years);
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day_of_cycle))};
  return {.year = static_cast<int>(date.year()) + 400 * cycles,
          .month = static_cast<unsigned>(date.month()),
          .day = static_cast<unsigned>(date.day())};
}

std::int64_t DateTime::seconds_of_day() const { return floor_divide(seconds, kSecondsPerDay).second; }

[[gnu::flatten]] char* write_date_time(char* to, const DateTime& time, char separator, std::string_view zone) {
  using Form = DateTime::Form;
  if (time.form == Form::time) return write_fraction(write_clock(to, time.seconds), time.nanos);
  const auto day = time.civil_day();
  const auto seconds = time.seconds_of_day();
  to = write_triple<4>(to, '-', day.year > 0 ? day.year : 1 - day.year, day.month, day.day);
  if (time.form != Form::date) {
    *to = separator;
    to = write_fraction(write_clock(to + 1, seconds), time.nanos);
  }
  if (time.form == Form::utc) to = std::ranges::copy(zone, to).out;
  return day.year > 0 ? to : std::copy_n(" BC", 3, to);
}

void DateTime::append_to(std::string& out) const {
  char text[kMaxValueText];
  out += std::string_view(text, write_date_time(text, *this));
}

void CivilDay::append_to(std::string& out, std::int64_t written_year) const {
  char text[kMaxValueText];
  out += std::string_view(text, write_triple<4>(text, '-', written_year, month, day));
}

void append_clock(std::string& out, std::int64_t seconds, std::int64_t nanos, std::size_t min_digits) {
  char text[kMaxValueText];
  out += std::string_view(text, write_clock(text, seconds));
  append_fraction(out, nanos, min_digits);
}

std::optional<std::int64_t> clock_ticks(std::string_view text, std::int64_t per_second) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  std::uint32_t hours = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), hours);
  if (error != std::errc() || end == text.end() || *end != ':') return std::nullopt;
  auto clock = DateTime::parse("00" + std::string(end, text.end()));
  if (!clock) return std::nullopt;
  clock->seconds += std::int64_t{hours} * 3600;
  const auto ticks = clock->ticks(per_second);
  return ticks && is_negative ? -*ticks : ticks;
}

void append_fraction(std::string& out, std::int64_t nanos, std::size_t min_digits) {
  if (nanos == 0 && min_digits == 0) return;
  const auto min_size = out.size() + 1 + min_digits;
  char text[kMaxValueText];
  out += nanos == 0 ? "." : std::string_view(text, write_fraction(text, nanos));
  out.resize(std::max(out.size(), min_size), '0');
}

}  // namespace flexi::runtime
