// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/cell_encoder.hpp"

#include <algorithm>
#include <utility>

#include "connectors/sqlite/storage_class.hpp"
#include "rows/stored_times.hpp"

namespace flexi::connectors::sqlite {

void CellEncoder::begin_row() {
  if (!times_.empty()) times_.clear();
}

core::Result<Value> CellEncoder::encode(const tables::Row::Cell& cell, const tables::Row& row, const Column& column) {
  const bool is_time = cell.value.kind == tables::Value::Kind::text && rows::holds_dates(cell.column->rules.type);
  return stored_value(is_time ? readable_time(cell, row) : cell.value, column, options_.round);
}

/// SQLite's date functions return NULL for a zone such as +00. A key keeps its spelling, by which its row is found,
/// and so does a copy within SQLite.
tables::Value CellEncoder::readable_time(const tables::Row::Cell& cell, const tables::Row& row) {
  auto time = rows::with_zone_colon(cell.value.text);
  if (!time || options_.is_mirror() || (row.source && row.source->engine == kEngine)) return cell.value;
  if (std::ranges::count(row.key, cell.column) > 0) return cell.value;
  return {cell.value.kind, times_.emplace_back(std::move(*time))};
}

}  // namespace flexi::connectors::sqlite
