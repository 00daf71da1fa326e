// SPDX-License-Identifier: Apache-2.0
#pragma once

// A table that is being written, as its database presents it to the engine.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/changes/row_samples.hpp"
#include "rows/inferred_column.hpp"
#include "tables/schema.hpp"
#include "tables/structure/nearest_type.hpp"
#include "tables/values/converter.hpp"

namespace flexi::drivers::changes {
struct CellLayout;
}  // namespace flexi::drivers::changes

namespace flexi::tables {

using rows::InferredColumn;
using rows::ValueStorage;

struct TargetColumn {
  std::string name;
  std::size_t index = 0;  ///< in TableDefinition::columns
  ColumnRules rules{};
  std::string base_type{}, declared_type{};  ///< as drivers::changes::SqlType
  bool is_generated = false;
  bool holds_ids = false;          ///< texts of 32 characters
  bool keeps_value_types = false;  ///< 1 and "1" are different keys
  std::optional<InferredColumn> inferred{};
  bool follows_schema = false;     ///< `create=yes` copied its type from a source, and may change it again
  std::vector<Type> also_holds{};  ///< with that: further types of a source, for which it needs no change
  bool is_copied_text = false;     ///< likewise, but only while it has no values
  bool is_identity = false;        ///< even if it is generated, it can take a given value
  bool has_default = false;
  bool is_null_if_absent = false;        ///< an insert that gives it NULL equals one that leaves it out
  bool is_created = false;               ///< for a field, where names keep their case; so it has no role
  std::string copied_type{};             ///< from CopiedTypes
  std::optional<NearestType> nearest{};  ///< that `create=yes` has given it for rows
  /// Its present type, if the store has a wider one in that family. Only where the engine migrates mirrors.
  std::optional<rows::DataType> limited_type{};
  bool is_binary_json = false;  ///< `sync` has chosen TypeLimits::has_binary_json for it

  /// False: it was created for NULLs, so its first value chooses its type.
  bool has_decided_type() const { return !inferred || inferred->type.type != Type::other; }
};

using Key = std::vector<const TargetColumn*>;

struct TableDefinition {
  std::string name;
  std::vector<TargetColumn> columns{};
  std::vector<std::string> key{};
  /// Gives the same text for two names of one column. Null: names keep their case.
  std::string (*fold)(std::string_view name) = nullptr;
  /// The name of the column that `create=yes` makes for a field. Null: the field's own.
  std::string (*name_for)(std::string_view field) = nullptr;

  bool exists() const { return !columns.empty(); }
  /// Null: there is none.
  const TargetColumn* find(std::string_view column) const;
  /// Ignores case, unless several columns would match. A space or hyphen also matches an underscore.
  const TargetColumn* find_similar(std::string_view field) const;
  /// For the fields of rows.
  /// @param creates a column with the name that the field would get is its own, whoever has created it
  const TargetColumn* column_of(std::string_view field, bool creates) const;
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
  // Of a change.
  bool is_insert = false, is_snapshot = false, is_document = false;

  bool has(const TargetColumn* column) const;
  core::Result<void> add(const TargetColumn& column, const runtime::JsonMember& field, Converter& converter);
  void add(const TargetColumn& column, Value value) {
    cells.push_back({&column, value, {.name = {}, .text = value.text}});
  }
};

/// The columns that have a role when rows are written.
struct Roles {
  const TargetColumn* id = nullptr;
  const TargetColumn* payload = nullptr;  ///< takes the whole message
  Key key{};                              ///< of an upsert
};

enum class SampleKind { row, count };
/// Of a sample's result. 0: it has no row. None: it cannot be read.
using SampleDigest = std::optional<std::uint64_t>;

enum class Operation {
  insert,
  insert_new,      ///< skips a row whose key exists
  upsert,          ///< columns that the row lacks keep their values
  upsert_partial,  ///< likewise, and those may be required; for Row::is_insert it need not create the row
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
  /// Before rows, as opposed to changes, are written.
  virtual core::Result<void> set_roles(const Roles&) { return core::ok(); }
  /// @return invalid_argument if the row is refused; conflict if a column would change its value
  virtual core::Result<void> write(const Row& row, Operation operation) = 0;
  virtual core::Result<void> flush() = 0;
  /// After the last flush() of rows, makes constraints fail now instead of at the commit.
  virtual core::Result<void> check_deferred() { return core::ok(); }

  // Only for mirrors.
  /// Deletes one row that has all these values.
  /// @return whether there was one
  virtual core::Result<bool> remove_one(const Row&) { return core::unimplemented("the table is no mirror"); }
  /// Likewise, gives one row new values.
  virtual core::Result<bool> update_one(const Row& before, const Row& after);

  /// Begins a long run of a snapshot's rows.
  /// @return whether it takes them through write_cells(), because its columns have the source's types
  virtual core::Result<bool> begin_cells(const drivers::changes::CellLayout&) { return false; }
  virtual core::Result<void> write_cells(std::string_view) { return core::unimplemented("the table takes no cells"); }

  /// Selects the stored values of the row's columns by its key, without parameters.
  virtual core::Result<std::string> sample_query(const Row&) { return std::string(); }
  /// As RowSamples::Reader::definition. None: the table cannot be sampled.
  virtual std::optional<std::uint64_t> sample_definition(SampleKind) const { return {}; }
};

}  // namespace flexi::tables
