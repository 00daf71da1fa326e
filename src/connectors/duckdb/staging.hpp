// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows that wait in DuckDB's vectors for one statement. Each may have other columns, and a column that no row has costs
// nothing.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/duckdb/cell_encoder.hpp"

namespace flexi::connectors::duckdb {

/// Lifetime/threads: one thread; the table and the parser outlive it
class StagedRows {
 public:
  /// The temporary table of load().
  static constexpr const char* kTable = "temp.flexiconnect_staged";

  StagedRows(const Table& table, parquet::JsonTokens& parser);
  ~StagedRows();

  /// Including those that have been dropped or replaced.
  std::size_t size() const { return positions_.size(); }
  bool is_full() const;
  /// Whether a statement for them takes much longer than its start.
  bool is_worth_sending() const;
  /// @param cells of different columns
  void add(std::span<const Cell> cells);
  /// Adds a row, which takes the place of an earlier one.
  void replace(std::size_t row, std::span<const Cell> cells);
  void drop(std::size_t row);
  /// Whether the cells have all of that row's columns.
  bool is_covered(std::size_t row, std::span<const Cell> cells) const;
  void clear();

  /// The indexes of those that some row has.
  const std::vector<std::size_t>& columns() const { return used_; }
  // SQL for the rows, whose alias is `s`.
  static std::string value_sql(std::size_t column) { return "s.c" + std::to_string(column); }
  /// A row that lacks the column gives NULL, or else `otherwise`. The rows must be sent with that column among the
  /// `marked`.
  std::string value_sql(std::size_t column, const std::string& otherwise) const;

  /// Runs a statement that ends with its FROM clause.
  /// @param marked the columns for which an absent value differs from NULL
  core::Result<void> send(Session& session, const std::string& statement, std::span<const std::size_t> marked);
  /// Likewise, with Session::run_in_background(). It leaves no rows here, and its error is tables::kUnknownRow.
  core::Result<void> send_in_background(Session& session, const std::string& statement,
                                        std::span<const std::size_t> marked);
  /// Replaces the temporary table, whose row ids follow the order of the rows.
  core::Result<void> load(Session& session, std::span<const std::size_t> marked);

 private:
  class Values;
  /// What DuckDB receives, in this order.
  struct Layout {
    std::vector<std::size_t> flagged{};  ///< after the values, whether the rows have these columns
    bool has_positions = false;
    std::vector<std::string> names{};
    std::vector<rows::DataType> types{};
  };

  bool is_sometimes_absent(std::size_t column) const;
  Layout layout_of(std::span<const std::size_t> marked) const;
  /// No row may follow.
  core::Result<void> end_columns(Session& session);
  /// Uses neither the table nor the parser.
  core::Result<void> append(duck::Connection* connection, const std::string& statement, const Layout& layout);
  void fill_chunk(duck::Chunk* chunk, std::size_t first_row, const Layout& layout);

  const Table& table_;
  parquet::JsonTokens& parser_;
  std::vector<std::unique_ptr<Values>> values_;  ///< by column; null: no row has it
  std::vector<std::size_t> used_;
  std::vector<std::int64_t> positions_;  ///< by row; negative: it is not sent
  bool has_gaps_ = false;
  std::size_t text_bytes_ = 0;
};

}  // namespace flexi::connectors::duckdb
