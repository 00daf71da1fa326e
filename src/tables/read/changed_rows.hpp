// SPDX-License-Identifier: Apache-2.0
#pragma once

// The cursor of `sync`, which reads in one statement all rows from a position on. Reading a row again does no harm, so
// the position is only a value.
//
// Invariant: a time is at most the newest one that was read, and at most the horizon (time_cursor.hpp), less the
//   overlap. A column without a zone counts as local only if many of its times are ahead of UTC. A few may be mistakes
//   among UTC, and reading those again costs little.
// Invariant: a number is the lowest that is missing among the last kNumbersOfOverlap, or else the highest.
// Invariant: a number also passes no gap that a transaction may still fill. A busy server always has open transactions,
//   so a run notes its highest number and its time. The gaps below that number are final once no older one is open.
// Format: the number, or the time as "2026-04-03 17:30:00.000000". That note is "NUMBER TIME".

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/text/json_members.hpp"
#include "tables/read/cursor_time.hpp"
#include "tables/table_source.hpp"

namespace flexi::tables {

class ChangedRows {
 public:
  static constexpr std::int64_t kNumbersOfOverlap = 10'000;

  /// Whether the column's type suits a cursor.
  static bool can_follow(const Schema& table, const Column& column);

  /// @param position empty: all rows are read
  /// @param pending next_pending() of the run that has left it
  ChangedRows(const Schema& table, const Column& column, std::string_view position, std::string_view pending = {});

  /// None: all rows are read.
  std::optional<CursorBound> bound() const;
  /// Before the first row.
  /// @param overlap how long a transaction that a doubtful horizon hides may take
  void set_horizon(const ScanHorizon& horizon, std::chrono::milliseconds overlap);
  void observe(std::span<const runtime::JsonMember> row);
  /// After the last row: whether the source has nothing at or after the position, as after a refill or a restore.
  bool has_lost_position() const { return (from_number_ || from_time_) && numbers_.empty() && !newest_time_; }
  /// After the last row. Empty: the next run must read all rows.
  std::string next_position(std::chrono::milliseconds overlap);
  /// Likewise. Empty: no gap waits for a transaction.
  std::string next_pending() const;

 private:
  /// The numbers up to this one were drawn by transactions that began before that time.
  struct Pending {
    std::int64_t number = 0;
    CursorTime time{};
  };

  void observe_time(CursorTime time);
  void mark_as_read(std::int64_t number);
  std::int64_t first_open_gap() const;
  CursorTime final_time() const;
  std::int64_t first_gap();
  void drop_low_numbers();

  const std::string engine_;
  const Column column_;
  std::optional<std::int64_t> from_number_;
  std::optional<CursorTime> from_time_, newest_time_;
  ScanHorizon horizon_;
  std::int64_t times_ahead_of_utc_ = 0;
  std::vector<std::int64_t> numbers_;
  std::optional<std::int64_t> lowest_number_;
  std::optional<Pending> pending_;
  std::optional<std::int64_t> open_from_;  ///< a transaction may fill any gap from this number on
  std::vector<bool> is_read_;              ///< for the first of those numbers
};

}  // namespace flexi::tables
