// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "tables/schema.hpp"

namespace flexi::tables {

/// A value of a date or time column. One without a zone is held as if it were in UTC, and a date as its midnight.
using CursorTime = std::chrono::sys_time<std::chrono::microseconds>;

inline constexpr CursorTime kEarliestTime = std::chrono::sys_days(std::chrono::year(1) / 1 / 2);
inline constexpr CursorTime kLatestTime = std::chrono::sys_days(std::chrono::year(9999) / 12 / 31);

/// The highest value of a column of this type that is below `time`. For a date, it is the last day that has ended.
CursorTime value_before(Type type, CursorTime time);
/// "2026-04-03" for a date, and otherwise "2026-04-03 17:30:00.000000".
std::string cursor_time_text(Type type, CursorTime time);

}  // namespace flexi::tables
