// SPDX-License-Identifier: Apache-2.0
#pragma once

// Times as programs store them where a column takes any value: ISO 8601 with or without a zone, the forms of Sequelize
// and Go, and Unix times.
//
// Rows keep such values as they are, and their column's type is that of its JSON values. The schema then has a
// NativeObject of the kind kStoredTimesKind with the column's name. Its definition is the DataType::str() that holds
// all the column's times, or "text" if some values are none.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rows/data_type.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::rows {

inline constexpr const char* kStoredTimesKind = "stored times";

/// "2026-01-01 12:00:00.5 +01:00" and "2026-01-01 12:00:00.5 +0100 CET m=+0.01" → "2026-01-01 12:00:00.5+01:00"
/// @return none for any other form
std::optional<std::string> with_iso_zone(std::string_view time);

/// Takes ISO 8601, and the forms that with_iso_zone() takes.
std::optional<runtime::DateTime> parse_stored_time(std::string_view text);

/// Of a time that ends with a zone such as +01, +0100 or " +0100 CET", the form with +01:00.
std::optional<std::string> with_zone_colon(std::string_view time);

/// The ticks of a second with which a count since 1970 is a plausible time.
/// @return 0 if there are none, as for 20260403
std::int64_t unix_time_unit(std::int64_t count);
/// In ISO 8601. None unless the text is an integer that has a unix_time_unit().
std::optional<std::string> unix_time_text(std::string_view count);

/// One of those times in ISO 8601, as a column of this type holds it. A time without a zone is in UTC.
/// @param type satisfies holds_dates()
/// @return none if it is no time, or the column holds only dates and it is none
std::optional<std::string> stored_time_as(Type type, std::string_view text, bool is_number);

/// Finds the type of a column's times.
class TimeSurvey {
 public:
  /// @param declared satisfies holds_dates()
  explicit TimeSurvey(Type declared) : type_(declared) {}

  void add_text(std::string_view text);
  void add_count(std::int64_t count);
  void add_other() { has_other_values_ = true; }
  /// Kind::text: some values are no times, or the unit of its counts is uncertain.
  Kind kind() const;

 private:
  void add(const runtime::DateTime& time);

  Type type_;
  std::int64_t unit_ = 0;
  bool has_nanos_ = false, has_other_values_ = false;
};

/// What the schema says of a column, as TimeSurvey::kind(). None: nothing.
std::optional<Kind> stored_times_of(const Schema& schema, std::string_view column);

}  // namespace flexi::rows
