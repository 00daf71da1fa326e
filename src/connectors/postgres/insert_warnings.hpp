// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "connectors/postgres/row_converter.hpp"
#include "connectors/postgres/value_limits.hpp"

namespace flexi::connectors::postgres {

/// Finds what an INSERT does without an error: it rounds values, drops time zones or rows, and leaves sequences behind.
/// Each column gets one warning. Lifetime/threads: the destination's thread
class InsertWarnings {
 public:
  /// @param may_round WriteOptions::round
  explicit InsertWarnings(bool may_round) : may_round_(may_round) {}

  /// After each Table::describe().
  core::Result<void> prepare(Table& table);
  void note(const Row& row);
  /// Not for views and parent tables, whose triggers store their rows elsewhere.
  bool watches_dropped_rows(const Table& table) const {
    return !has_warned_of_dropped_row_ && table.stores_rows() && !table.has_children;
  }
  void note_dropped_row() { has_dropped_row_ = true; }
  /// The noted rows were not stored.
  void discard();
  /// The noted rows are committed.
  std::vector<std::string> take(Table& table, const TableAddress& address);

 private:
  struct ColumnState {
    std::string declared_type{};
    std::optional<ValueLimit> limit{};
    bool drops_zone = false, drops_members = false, may_have_sequence = false, has_warned = false;
    std::int64_t issued = 0;  ///< its sequence has reached this number
    // Of the noted rows.
    std::int64_t highest = 0;
    std::string problem{};
  };

  /// @return a problem, or nothing
  static std::string check_sequence(Table& table, const TableAddress& address, const std::string& name,
                                    ColumnState& state);

  const bool may_round_;
  bool has_dropped_row_ = false, has_warned_of_dropped_row_ = false;
  std::int64_t table_oid_ = 0;
  std::map<std::string, ColumnState> states_;
  std::vector<const Column*> row_columns_;  ///< of the last row
  std::vector<ColumnState*> row_states_;    ///< one for each of those
};

}  // namespace flexi::connectors::postgres
