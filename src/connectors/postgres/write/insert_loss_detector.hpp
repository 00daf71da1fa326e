// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/write/row.hpp"
#include "connectors/postgres/write/value_limits.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

/// Finds what an INSERT does without an error: it rounds values, drops time zones or rows, and leaves sequences behind.
/// A column is examined until its first finding.
/// Lifetime/threads: the destination's thread
class InsertLossDetector {
 public:
  /// @param may_round WriteOptions::round
  explicit InsertLossDetector(bool may_round) : may_round_(may_round) {}

  /// After each Table::describe().
  core::Result<void> prepare(pg::BlockingConnection& connection, const Table& table);
  /// @param advances_sequences the writer does that itself
  void note(const Row& row, bool advances_sequences);
  /// Not for views and parent tables, whose triggers store their rows elsewhere.
  bool watches_dropped_rows(const Table& table) const {
    return !is_known_to_drop_rows_ && table.stores_rows() && !table.has_children;
  }
  void note_dropped_row() { has_dropped_row_ = true; }
  /// The noted rows were not stored.
  void discard();
  /// Whether report() would run a query.
  bool has_unchecked_numbers() const;
  /// The noted rows are committed.
  void report(pg::BlockingConnection& connection, const TableAddress& address, const core::Diagnostics& diagnostics);

 private:
  struct ColumnState {
    std::string declared_type{};
    std::optional<ValueLimit> limit{};
    bool drops_zone = false, drops_members = false, may_have_sequence = false, is_reported = false;
    std::int64_t issued = 0;  ///< its sequence has reached this number
    // Of the noted rows.
    std::int64_t highest = 0;
    std::optional<core::Diagnostic> finding{};
  };

  static std::optional<core::Diagnostic> check_sequence(pg::BlockingConnection& connection, const TableAddress& address,
                                                        const std::string& name, ColumnState& state);

  const bool may_round_;
  bool has_dropped_row_ = false, is_known_to_drop_rows_ = false;
  std::int64_t table_oid_ = 0;
  std::map<std::string, ColumnState> states_;
  std::vector<const Column*> row_columns_;                        ///< of the last row
  std::vector<std::pair<std::size_t, ColumnState*>> row_states_;  ///< the positions of those that may lose something
};

}  // namespace flexi::connectors::postgres
