// SPDX-License-Identifier: Apache-2.0
#pragma once

// Polls rows by a timestamp column.
//
// The horizon is the start of the oldest open transaction, less the lag. No row can still commit with a time up to the
// horizon.
// Invariants: the position never passes the horizon. Later rows are read in every poll, and their hashes prevent
// repeats. If there are too many of them, the rest wait for the horizon.

#include <chrono>
#include <string>

#include "connectors/postgres/rows/row_scanner.hpp"
#include "connectors/postgres/source_connection.hpp"

namespace flexi::connectors::postgres {

struct TimeCursor {
  std::string column, channel;
  std::chrono::milliseconds lag, poll;
};

/// After RowScanner::begin().
/// @return invalid_argument if the column is no timestamp, or is NULL in a row
core::Result<void> check_time_cursor(RowScanner& scanner, const std::string& column);
core::Result<void> follow_time_cursor(RowScanner& scanner, SourceConnection& connection, const TimeCursor& cursor,
                                      core::Intake& intake);

}  // namespace flexi::connectors::postgres
