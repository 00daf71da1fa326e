// SPDX-License-Identifier: Apache-2.0
#pragma once

// A table that is being written, as its database presents it to the engine.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/changes/row_samples.hpp"
#include "tables/values/converter.hpp"
#include "tables/write/inferred_column.hpp"

namespace flexi::tables {

struct TargetColumn {
  std::string name;
  std::size_t index = 0;  ///< in TableDefinition::columns
  ColumnRules rules{};
  std::string base_type{}, declared_type{};  ///< as drivers::changes::SqlType
  bool is_generated = false;
  bool holds_ids = false;          ///< texts of 32 characters
  bool keeps_value_types = false;  ///< 1 and "1" are different keys
  std::optional<InferredColumn> inferred{};
  bool follows_schema = false;  ///< `create=yes` copied its type from a source, and may change it again
};

using Key = std::vector<const TargetColumn*>;

struct TableDefinition {
  std::string name;
  std::vector<TargetColumn> columns{};
  std::vector<std::string> key{};
  /// Gives the same text for two names of one column.
  std::string (*fold)(std::string_view name) = nullptr;

  bool exists() const { return !columns.empty(); }
  /// Null: there is none.
  const TargetColumn* find(std::string_view column) const;
  /// A space or hyphen also matches an underscore.
  const TargetColumn* find_similar(std::string_view field) const;
};

struct Row {
  struct Cell {
    const TargetColumn* column = nullptr;
    Value value{};
    runtime::JsonMember field{};  ///< what the value was converted from

    /// Puts the column and the field before the error's message.
    core::Error refusal(core::Error error) const;
  };

  std::vector<Cell> cells{};
  Key key{};
  const Schema* source = nullptr;

  bool has(const TargetColumn* column) const;
  core::Result<void> add(const TargetColumn& column, const runtime::JsonMember& field, Converter& converter);
  void add(const TargetColumn& column, Value value) {
    cells.push_back({&column, value, {.name = {}, .text = value.text}});
  }
};

enum class Operation {
  insert,
  insert_new,      ///< skips a row whose key exists
  upsert,          ///< columns that the row lacks keep their values
  upsert_partial,  ///< likewise, and those may be required columns
  replace,         ///< columns that the row lacks get their defaults
  remove,          ///< the row has only its key
};

/// Writes may be collected until flush(). Those of one key keep their order.
/// Lifetime/threads: one transaction of its store, until the table is altered
class TargetTable {
 public:
  virtual ~TargetTable() = default;

  virtual const TableDefinition& definition() const = 0;
  /// @return not_found, with the remedy, unless they are a unique key
  virtual core::Result<void> check_key(const Key& key) = 0;
  /// @return invalid_argument if the row is refused; conflict if a column would change its value
  virtual core::Result<void> write(const Row& row, Operation operation) = 0;
  /// Deletes one row that has all these values. @return whether there was one
  virtual core::Result<bool> remove_one(const Row& row) = 0;
  virtual core::Result<void> flush() = 0;

  /// Selects the stored values of the row's columns by its key, without parameters.
  virtual core::Result<std::string> sample_query(const Row& row) = 0;
  virtual core::Result<drivers::changes::RowSamples::Reader> sample_reader() = 0;
};

}  // namespace flexi::tables
