// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/progress.hpp"
#include "connectors/postgres/rows/row_json.hpp"
#include "connectors/postgres/table.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

struct SourceColumns {
  std::string cursor = "id", payload = "payload";
  bool is_payload_given = false;
};

/// The queries that a source makes about its table or view.
/// Lifetime/threads: one thread; the address outlives it
class Outbox {
 public:
  /// Receives a row's cursor value and message. Only a bytea message can be null.
  using RowHandler = std::function<void(std::int64_t number, std::optional<std::string_view> message)>;
  struct State {
    std::int64_t relation = 0;  ///< the oid that the name has now; 0: none
    /// The last number issued; none: the cursor has no sequence that we may read.
    std::optional<std::int64_t> sequence{};
    std::int64_t horizon = 0, table_file = 0, sequence_file = 0;  ///< see Progress
  };

  /// Checks that the relation can be read without skipping rows.
  static core::Result<Outbox> open(const TableAddress& address, Table table, const SourceColumns& columns);
  static bool is_integer(const Column* column);

  Table& table() { return table_; }
  const std::string& name() const { return address_->name; }
  std::int64_t oid() const { return table_.oid; }
  bool is_binary() const { return binary_; }
  /// Lets later reads pass on cells in place of a row's JSON. Once a row has needed its JSON, all later ones get it
  /// too, because a destination ends a transaction between the two.
  void keep_cells(bool keeps) { keeps_cells_ = keeps; }
  /// Origin::has_cells of the row that a RowHandler has received.
  bool has_cells() const { return has_cells_; }
  /// The message for which cells of the last read stand. It is valid until the next row is read.
  std::string_view message_of(std::string_view cells);
  /// Origin::schema of the row that a RowHandler has received.
  std::string_view schema() { return has_cells_ ? row_.cell_layout() : schema_.text(row_.json_nulls()); }
  /// The transaction that wrote that row. 0: it is hidden, as in a view.
  std::uint32_t xmin() const { return xmin_; }
  /// Why rows or columns may be left out or changed. Empty: none will be.
  const std::vector<core::Diagnostic>& findings() const { return findings_; }
  /// Whether a row that was read had an array that does not begin at 1.
  bool has_lost_bounds() const { return has_lost_bounds_; }
  core::Result<State> state();
  /// The transactions that may have drawn a number for a row that is not committed yet.
  core::Result<Progress::Writers> writers();

  /// @param horizon unless it is 0, row `number` is included if it was written since then or, where that is hidden, if
  /// there are later rows
  core::Result<void> read_after(std::int64_t number, std::size_t limit, const RowHandler& handler,
                                std::int64_t horizon = 0);
  core::Result<void> read_gaps(const Progress::Gaps& gaps, std::size_t limit, const RowHandler& handler);
  /// The highest number up to `limit` whose row was committed before `horizon`.
  core::Result<std::optional<std::int64_t>> last_row_before(std::int64_t horizon, std::int64_t limit);
  /// Whether the row was written after an index of its table had been created. A restore loads the rows first.
  core::Result<bool> is_newer_than_indexes(std::int64_t number);
  /// Whether the row was last written by an ALTER TABLE that changed a column and rewrote the table.
  core::Result<bool> is_written_by_migration(std::int64_t number);
  core::Result<bool> is_empty();
  struct HighestRow {
    std::int64_t number = 0;
    bool may_be_new = false;  ///< false: it was written before the horizon
  };
  /// Of the rows up to `limit`.
  /// @param horizon 0: unknown
  core::Result<std::optional<HighestRow>> highest_row(std::int64_t limit, std::int64_t horizon);

 private:
  Outbox(const TableAddress& address, Table table) : address_(&address), table_(std::move(table)) {}
  core::Result<void> prepare(const SourceColumns& columns);
  core::Result<void> check_sequence();
  core::Result<void> check_dependencies();
  core::Result<pg::Rows> query(const std::string& sql, const std::vector<pg::Value>& values = {});
  /// Precedes stream(). For whole rows, it starts a transaction in which their columns cannot change.
  core::Result<void> begin_read();
  /// @param message a select list, with a comma before each
  std::string select(const std::string& message) const;
  std::string select() const { return select(reads_rows_ ? row_.select_list() : ", " + message_); }
  /// @param sql selects up to `limit` + 1 rows, of which `limit` are handed over
  core::Result<void> stream(const std::string& sql, std::size_t limit, const RowHandler& handler);
  core::Error unsuitable_cursor(const std::string& problem) const;

  const TableAddress* address_;
  Table table_;
  std::string cursor_, message_, sequence_;  ///< SQL fragments
  std::string cursor_name_;
  std::vector<core::Diagnostic> findings_;
  RowSchema schema_;
  RowJson row_;
  std::uint32_t xmin_ = 0;
  bool reads_rows_ = false, binary_ = false, calls_functions_ = false, has_lost_bounds_ = false, can_read_xmin_ = false;
  bool keeps_cells_ = false, has_cells_ = false, has_needed_json_ = false;
};

}  // namespace flexi::connectors::postgres
