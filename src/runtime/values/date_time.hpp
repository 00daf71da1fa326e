// SPDX-License-Identifier: Apache-2.0
#pragma once

// Dates and times of rows, as ISO 8601 in the proleptic Gregorian calendar.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// The ticks of a second.
inline constexpr std::int64_t kMillis = 1'000, kMicros = 1'000'000, kNanos = 1'000'000'000;
inline constexpr std::int64_t kSecondsPerDay = 86'400;

struct CivilDay {
  std::int64_t year = 1970;  ///< 0 is 1 BC
  unsigned month = 1, day = 1;

  /// @param written_year without a sign or an era
  void append_to(std::string& out, std::int64_t written_year) const;
};

struct DateTime {
  enum class Form { date, time, local, utc };
  Form form = Form::date;
  std::int64_t seconds = 0;  ///< since 1970, or since midnight
  std::int64_t nanos = 0;    ///< never negative

  /// Takes the years 1 to 9999, but neither leap seconds nor 24:00.
  static std::optional<DateTime> parse(std::string_view text);
  /// Takes no time without a date, but also any year, " BC", 24:00, and offsets with seconds.
  static std::optional<DateTime> parse_extended(std::string_view text);
  static DateTime of_ticks(Form form, std::int64_t ticks, std::int64_t per_second);

  // These return none unless the count is exact, and fits.
  std::optional<std::int64_t> ticks(std::int64_t per_second) const;
  /// Of the years that parse() takes.
  std::optional<std::int64_t> micro_ticks() const;
  /// Never the smallest count.
  std::optional<std::int64_t> nano_ticks() const;

  CivilDay civil_day() const;
  std::int64_t seconds_of_day() const;
  /// Years before 1 end in " BC", as in PostgreSQL.
  void append_to(std::string& out) const;
};

/// "01:02:03.5". The hours may exceed a day.
/// @param min_digits of the fraction
void append_clock(std::string& out, std::int64_t seconds, std::int64_t nanos, std::size_t min_digits = 0);
/// The ticks of such a text, which may be negative, as MySQL's TIME "-838:59:59.5" is.
/// @return none unless the count is exact, and fits
std::optional<std::int64_t> clock_ticks(std::string_view text, std::int64_t per_second);
/// ".5", or nothing.
void append_fraction(std::string& out, std::int64_t nanos, std::size_t min_digits = 0);

}  // namespace flexi::runtime
