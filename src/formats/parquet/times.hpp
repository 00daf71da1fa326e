// SPDX-License-Identifier: Apache-2.0
#pragma once

// ISO 8601 in the proleptic Gregorian calendar.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::formats::parquet {

inline constexpr std::int64_t kMicros = 1'000'000, kNanos = 1'000'000'000, kSecondsPerDay = 86'400;

struct Moment {
  enum class Form { date, time, local, utc };
  Form form = Form::date;
  std::int64_t seconds = 0;  ///< since 1970, or since midnight
  std::int64_t nanos = 0;

  /// Takes the years 1 to 9999, but neither leap seconds nor 24:00.
  static std::optional<Moment> parse(std::string_view text);
  static Moment of_ticks(Form form, std::int64_t ticks, std::int64_t per_second);
  /// @return none unless it is exact
  std::optional<std::int64_t> micro_ticks() const;
  std::optional<std::int64_t> nano_ticks() const;
  /// Years before 1 end in " BC", as in PostgreSQL.
  void append_to(std::string& out) const;
};

}  // namespace flexi::formats::parquet
