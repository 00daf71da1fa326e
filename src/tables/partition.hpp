// SPDX-License-Identifier: Apache-2.0
#pragma once

// A run of `sync --partition` owns the rows that have one value in one column.
//
// Format: a partition has a sync state of its own, under the name "TABLE/COLUMN=VALUE". Its runs also update the state
//   of the table, whose count of runs numbers them, so that a run on the whole table needs only that one.
// Invariant: a partition's position and row count hold only until a run writes its rows under another name: a run on
//   the whole table, or on a partition of another column.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "rows/schema.hpp"
#include "tables/sync_state.hpp"

namespace flexi::tables {

struct Partition {
  std::string column{}, value{};  ///< empty: the whole table

  /// @param text COLUMN=VALUE, or empty
  static core::Result<Partition> parse(std::string_view text);

  bool is_set() const { return !column.empty(); }
  std::string str() const { return column + "=" + value; }
  /// @param table the name of the table's own state
  std::string state_name(const std::string& table) const;
  /// Type::integer or Type::date if the value is written as such a column would print it, and otherwise Type::text.
  rows::Type value_type() const;
  /// SQL that selects its rows. It selects none if no column of this type can have the value, where a database would
  /// fail, or would read a word as 0.
  /// @param text_literal the value in quotes
  std::string condition(const std::string& column_sql, rows::Type type, const std::string& text_literal) const;
  /// For staged rows that condition() does not select.
  core::Error respelled_value() const;
};

inline constexpr const char* kNoRowsCondition = "1 = 0";

/// The two states that a destination has for a partition. A missing one has no run.
struct PartitionStates {
  Partition partition{};
  SyncState table{}, own{};

  /// SyncSurvey::state
  /// @param rows how many the partition has, which matters only unless is_current()
  SyncState surveyed(std::int64_t rows) const;
  /// Whether `own` still describes the partition's rows.
  bool is_current() const { return own.run > last_shared_run(); }

  struct Run {
    const SyncState &before, &after;  ///< from surveyed(), and from the engine
    bool has_created_table = false;
  };
  PartitionStates after(const Run& run) const;

 private:
  /// The last that may have written the partition's rows under another name.
  std::int64_t last_shared_run() const;
};

}  // namespace flexi::tables
