// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <string>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/table.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::connectors::sqlite {

/// Gives the values that SQLite stores for a row's cells.
/// Lifetime/threads: the options outlive it
class CellEncoder {
 public:
  explicit CellEncoder(const WriteOptions& options) : options_(options) {}

  /// Invalidates the earlier values.
  void begin_row();
  /// As stored_value().
  core::Result<Value> encode(const tables::Row::Cell& cell, const tables::Row& row, const Column& column);

 private:
  tables::Value readable_time(const tables::Row::Cell& cell, const tables::Row& row);

  const WriteOptions& options_;
  std::deque<std::string> times_;  ///< the respelled ones of the current row
};

}  // namespace flexi::connectors::sqlite
