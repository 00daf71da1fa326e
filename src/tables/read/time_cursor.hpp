// SPDX-License-Identifier: Apache-2.0
#pragma once

// Polls the rows of a server by a date or time column. The horizon is that of commit_horizon.hpp, less the lag.
//
// Invariant: the position (a ScanPosition) passes the horizon only to start at `begin`. Rows up to the horizon are
//   final, and are read once, in order.
// Invariant: later rows are recent. They are scanned in every poll, and the position has the hashes of those that were
//   read. If there are too many, the rest wait for the horizon.
// Recovery: every checkpoint resumes exactly. The loop keeps nothing else, so the Intake decides where a position is
//   stored, and a draining one ends the loop once it has caught up.

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/source.hpp"
#include "tables/read/commit_horizon.hpp"
#include "tables/read/cursor_begin.hpp"
#include "tables/row_scan.hpp"

namespace flexi::tables {

/// How many rows of days that have not ended a date cursor remembers.
inline constexpr std::size_t kMaxRowsOfOpenDays = 250'000;

/// Each poll scans the rows of those days again, so polls become rarer as the rows become more.
inline std::chrono::seconds pause_after_scanning(std::size_t rows) { return std::chrono::seconds(rows / 10'000); }

struct TimeColumn {
  std::string name{};            ///< begins messages: `postgres://db/shop/orders: the cursor "at"`
  Type type = Type::timestamp;   ///< date, timestamp or timestamptz
  RowScan::Order order{};        ///< the column, and then what orders the rows that share a value
  std::string order_identity{};  ///< ScanPosition::order
  std::string is_null{};         ///< an SQL condition
  bool is_stored = false;        ///< in a table, where its highest value is cheap to find
};

/// The SQL and the clock of one database. A poll calls read_clock(), begin(), the queries, end() and wait().
/// Lifetime/threads: the source's thread
class TimeCursorTable : public ServerTime {
 public:
  /// Starts a transaction that sees all rows committed before read_clock().
  /// @return invalid_argument if the column is missing or has another type
  virtual core::Result<TimeColumn> begin() = 0;
  virtual core::Result<void> end() = 0;
  /// Until the next poll is due, or the source stops.
  virtual core::Result<void> wait() = 0;

  virtual RowScan& rows() = 0;
  /// The column's highest value. None: it has no valid one.
  virtual core::Result<std::optional<CursorTime>> newest() = 0;
  /// A cursor_time_text(), in the form of ScanPosition::last.
  virtual std::string position_value(const std::string& text) const = 0;
  /// A value of ScanPosition::last, as SQL.
  virtual std::string literal(const std::string& value) const = 0;
};

struct TimeCursorOptions {
  std::chrono::milliseconds lag{};  ///< how much a row's time may precede the start of its transaction
  CursorBegin begin{};
  std::size_t max_rows_of_open_days = kMaxRowsOfOpenDays;
  bool is_lag_given = false;  ///< otherwise a replica has kBlindOverlap
};

/// Within a transaction of `rows`.
/// @return invalid_argument if `begin` does not fit the column, or if the column is NULL in a row
core::Result<void> check_time_cursor(RowScan& rows, const TimeColumn& column, const CursorBegin& begin);

/// Reads from Intake::checkpoint() until the intake is stopping.
core::Result<void> follow_time_cursor(TimeCursorTable& table, const TimeCursorOptions& options, core::Intake& intake);

}  // namespace flexi::tables
