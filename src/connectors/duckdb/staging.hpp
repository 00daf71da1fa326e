// SPDX-License-Identifier: Apache-2.0
#pragma once

// Values reach DuckDB in their columns' own types, because its casts round in silence.

#include <span>
#include <string>
#include <vector>

#include "connectors/duckdb/catalog.hpp"
#include "formats/parquet/json_tokens.hpp"

namespace flexi::connectors::duckdb {

/// A value that fits its column.
struct Cell {
  parquet::Token::Is is = parquet::Token::Is::null;
  std::string text{};
};
using Cells = std::vector<Cell>;
using Columns = std::vector<const Column*>;

/// Lifetime/threads: one thread
class Staging {
 public:
  /// The temporary table. Its columns have the names of those that they are for.
  static constexpr const char* kTable = "flexiconnect_staged";

  explicit Staging(bool may_round) : may_round_(may_round) {}
  /// @return conflict, which follows the quoted value, unless the column stores it exactly
  core::Result<Cell> cell_of(const tables::Value& value, const Column& column);
  /// Replaces the table. Empty rows are left out.
  core::Result<void> load(Session& session, const Columns& columns, std::span<const Cells> rows);

 private:
  /// @return valid until the next call; null if a nested value is no object or array
  const parquet::Token* token_of(const Cell& cell, const Column& column);

  const bool may_round_;
  parquet::JsonTokens nested_;
  parquet::Token scalar_;
};

}  // namespace flexi::connectors::duckdb
