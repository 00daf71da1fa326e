// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine's tables and rows in PostgreSQL's terms.

#include <optional>
#include <string_view>
#include <vector>

#include "connectors/postgres/table.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::connectors::postgres {

/// The columns that have a role.
struct Target {
  const Column* id = nullptr;        ///< for message ids
  const Column* payload = nullptr;   ///< null: the message's fields go into their columns
  std::vector<const Column*> key{};  ///< of an upsert
  bool searches_ids = false;  ///< a trigger or rule may move rows to child tables, where no conflict reveals a known id

  /// Neither ids nor a key prevent duplicates.
  bool needs_cursor() const { return !id && key.empty(); }
};

using Cell = std::optional<std::string_view>;

inline Cell cell_of(const tables::Value& value) {
  return value.kind == tables::Value::Kind::null ? Cell() : Cell(value.text);
}

/// A row in the input syntax of its columns. Cells of structured columns are JSON, and those of a bytea payload are
/// raw.
struct Row {
  std::vector<const Column*> columns;
  std::vector<Cell> cells;
  bool has_own_id = false;  ///< the id column's value is a field of the message

  /// None: it is NULL or missing.
  Cell find(const Column* column) const;
};

struct RowChange {
  Target target{};
  Row row{};                           ///< of a delete, only the key
  std::vector<const Column*> reset{};  ///< columns whose fields a document does not have
};

/// A table as the engine sees it. It points into that Table.
struct TableLayout {
  enum class Input { rows, changes };

  tables::TableDefinition definition{};
  std::vector<const Column*> columns{};  ///< by TargetColumn::index

  static TableLayout of(const std::string& name, const Table& table, Input input);
  const Column* own(const tables::TargetColumn* column) const { return column ? columns[column->index] : nullptr; }
};

}  // namespace flexi::connectors::postgres
