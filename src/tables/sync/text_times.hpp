// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::tables {

/// SQLite's SQL for whether one time is after another. Times are stored in several forms, and julianday() has only
/// milliseconds.
inline std::string is_later_text_time(const std::string& one, const std::string& other) {
  const auto order_of = [](const std::string& value) {
    return "(coalesce(julianday(" + value + "), " + value + "), CAST(substr(" + value + ", 18) AS REAL))";
  };
  return order_of(one) + " > " + order_of(other);
}

}  // namespace flexi::tables
