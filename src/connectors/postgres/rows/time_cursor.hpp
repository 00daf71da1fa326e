// SPDX-License-Identifier: Apache-2.0
#pragma once

// PostgreSQL's SQL and clock for tables::follow_time_cursor().

#include <chrono>
#include <string>

#include "connectors/postgres/rows/row_scanner.hpp"
#include "connectors/postgres/source_connection.hpp"
#include "tables/read/time_cursor.hpp"

namespace flexi::connectors::postgres {

struct TimeCursor {
  std::string column, channel;
  std::chrono::milliseconds poll;
  tables::TimeCursorOptions options;
};

/// After RowScanner::begin().
/// @return invalid_argument if the column is no date or timestamp
core::Result<tables::TimeColumn> describe_time_column(RowScanner& scanner, const std::string& column);
core::Result<void> follow_time_cursor(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor,
                                      core::Intake& intake);

}  // namespace flexi::connectors::postgres
