// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/debezium/times.hpp"

#include <cctz/civil_time.h>

#include <algorithm>
#include <cstdlib>

#include "drivers/changes/debezium/decimals.hpp"

namespace flexi::drivers::changes {

namespace {

constexpr cctz::civil_second kUnixEpoch(1970, 1, 1, 0, 0, 0);

std::string zero_padded(std::int64_t number, std::size_t width) {
  const auto digits = std::to_string(number);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

std::string fraction_text(std::int64_t nanos, std::size_t min_digits = 0) {
  auto digits = zero_padded(nanos, 9);
  digits.resize(std::max(digits.find_last_not_of('0') + 1, min_digits), '0');
  return digits.empty() ? "" : "." + digits;
}

std::string clock_text(std::int64_t seconds) {
  return zero_padded(seconds / 3600, 2) + ":" + zero_padded(seconds / 60 % 60, 2) + ":" + zero_padded(seconds % 60, 2);
}

std::string clock_text(cctz::civil_second time) { return clock_text(time - cctz::civil_second(cctz::civil_day(time))); }

std::string day_text(std::int64_t year, cctz::civil_second time) {
  return zero_padded(year, 4) + "-" + zero_padded(time.month(), 2) + "-" + zero_padded(time.day(), 2);
}

/// @param clock follows the date, and precedes the era
std::string with_era(const Instant& instant, const std::string& clock) {
  if (instant.seconds >= kInfiniteDate * kSecondsPerDay) return "infinity";
  if (instant.seconds <= kNegativeInfiniteDate * kSecondsPerDay) return "-infinity";
  const auto time = kUnixEpoch + instant.seconds;
  return time.year() > 0 ? day_text(time.year(), time) + clock : day_text(1 - time.year(), time) + clock + " BC";
}

Instant magnitude_of(std::int64_t count, std::int64_t per_second) {
  return {.seconds = std::abs(count / per_second),
          .nanos = std::abs(count % per_second) * (kNanosPerSecond / per_second)};
}

struct TimeScanner {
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

Instant Instant::of(std::int64_t count, std::int64_t per_second) {
  const auto rest = count % per_second;
  return {.seconds = count / per_second - (rest < 0 ? 1 : 0),
          .nanos = (rest + per_second) % per_second * (kNanosPerSecond / per_second)};
}

std::optional<Instant> Instant::parse(std::string_view text) {
  TimeScanner scanner{.rest = text};
  const int year_sign = scanner.sign() < 0 ? -1 : 1;
  const auto year = year_sign * scanner.number(INT64_MAX);
  const auto month = scanner.skip("-") ? scanner.number(12) : 0;
  const auto day = scanner.skip("-") ? scanner.number(31) : 0;
  Instant instant;
  if (scanner.rest != " BC" && (scanner.skip("T") || scanner.skip(" "))) instant.seconds = scanner.clock();
  if (scanner.skip("."))
    instant.nanos = parse_int64((std::string(scanner.digits()) + "000000000").substr(0, 9)).value_or(0);
  if (const int sign = scanner.sign(); sign != 0) instant.seconds -= sign * scanner.clock();
  else scanner.skip("Z");
  const cctz::civil_second midnight(scanner.skip(" BC") ? 1 - year : year, month, day);
  if (!scanner.is_valid || !scanner.rest.empty() || midnight.month() != month || midnight.day() != day)
    return std::nullopt;
  instant.seconds += midnight - kUnixEpoch;
  return instant;
}

std::optional<std::int64_t> Instant::count(std::int64_t per_second) const {
  const auto unit = kNanosPerSecond / per_second;
  if (nanos % unit != 0 || std::abs(seconds) >= kInfiniteTimestamp / per_second) return std::nullopt;
  return seconds * per_second + nanos / unit;
}

std::string Instant::date() const { return with_era(*this, ""); }

std::string Instant::timestamp(bool has_zone) const {
  const auto time = kUnixEpoch + seconds;
  const auto clock = clock_text(time) + fraction_text(nanos);
  return with_era(*this, time.year() > 0 && time.year() <= 9999 ? "T" + clock + (has_zone ? "Z" : "")
                                                                : " " + clock + (has_zone ? "+00" : ""));
}

std::string Instant::iso(std::size_t digits) const {
  const auto time = kUnixEpoch + seconds;
  const auto* sign = time.year() < 0 ? "-" : time.year() > 9999 ? "+" : "";
  return sign + day_text(std::abs(time.year()), time) + "T" + clock_text(time) + fraction_text(nanos, digits) + "Z";
}

std::string time_text(std::int64_t count, std::int64_t per_second) {
  const auto [seconds, nanos] = magnitude_of(count, per_second);
  return (count < 0 ? "-" : "") + clock_text(seconds) + fraction_text(nanos);
}

std::string duration_text(std::int64_t count, std::int64_t per_second) {
  const auto [seconds, nanos] = magnitude_of(count, per_second);
  const auto part = [count](std::int64_t number) { return (count < 0 ? "-" : "") + std::to_string(number); };
  const auto text = "PT" + part(seconds / 3600) + "H" + part(seconds / 60 % 60) + "M" + part(seconds % 60) +
                    fraction_text(nanos) + "S";
  return respell_interval(text, ZeroParts::omitted).value_or(text);
}

std::optional<std::string> respell_interval(std::string_view text, ZeroParts zeros) {
  TimeScanner scanner{.rest = text};
  if (!scanner.skip("P")) return std::nullopt;
  const auto parts = [&scanner, zeros](std::string_view units) {
    std::string written;
    for (const char unit : units) {
      auto part = std::string(scanner.rest.substr(0, scanner.rest.find_first_not_of("-.0123456789"))) + unit;
      if (!scanner.skip(part)) part = {'0', unit};
      if (zeros == ZeroParts::written || part.find_first_of("123456789") != part.npos) written += part;
    }
    return written;
  };
  const auto days = parts("YMD");
  if (!scanner.skip("T") && !scanner.rest.empty()) return std::nullopt;
  const auto clock = parts("HMS");
  if (!scanner.rest.empty()) return std::nullopt;
  return "P" + days + (!clock.empty() ? "T" + clock : days.empty() ? "T0S" : "");
}

}  // namespace flexi::drivers::changes
