// SPDX-License-Identifier: Apache-2.0
#pragma once

// MySQL's SQL and clock for tables::follow_time_cursor().

#include <string>

#include "connectors/mysql/read/scanner.hpp"

namespace flexi::connectors::mysql {

inline bool is_time_cursor(const Column& column) {
  return column.family == Family::date || column.family == Family::datetime || column.family == Family::timestamp;
}

core::Result<void> follow_time_cursor(Scanner& scanner, const std::string& column, core::Intake& intake);

}  // namespace flexi::connectors::mysql
