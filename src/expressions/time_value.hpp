// SPDX-License-Identifier: Apache-2.0
#pragma once

// JSON has no type for times, so they are recognised by their spelling: ISO 8601's extended format, its variants in
// PostgreSQL and MySQL, and the compact JSON of MongoDB's `$date`.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::expressions {

struct TimeValue {
  enum class Kind : std::uint8_t { instant, time_of_day };

  Kind kind = Kind::instant;
  bool has_offset = false;
  std::int64_t seconds = 0;  ///< since 1970 or midnight in UTC, which also applies without an offset
  std::int64_t attoseconds = 0;

  /// A date is its midnight.
  /// @return none unless the whole text is a time that exists
  static std::optional<TimeValue> read(std::string_view text);

  /// @param other of the same kind
  /// @return negative, zero or positive
  int compare(const TimeValue& other) const;
  /// Of an instant, in ISO 8601.
  std::string text() const;
  /// Text whose bytes never decrease as the time increases. Different times may have the same key.
  std::string sort_key() const;
};

}  // namespace flexi::expressions
