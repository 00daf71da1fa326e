// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies the difference between two definitions of a source table to its mirror, and leaves the mirror's own
// differences alone.
//
// Invariant: no table or column is dropped. One whose name is needed again is renamed.
// Objects that are outdated or in the way are dropped, and the next `settled` event creates those that are missing.

#include "connectors/postgres/migrations/table_objects.hpp"
#include "connectors/postgres/migrations/table_registry.hpp"
#include "rows/data_type.hpp"

namespace flexi::connectors::postgres {

/// In MirroredTable::omitted: the table has a sequence that its source lacks.
inline constexpr const char* kOwnSequenceKind = "own sequence";

/// Of a table or an index.
/// @param schema quoted, with a dot
/// @return the new name, quoted
core::Result<std::string> rename_relation_aside(DdlSession& session, const std::string& schema, std::string_view name);
core::Result<void> clear_table(DdlSession& session, const std::string& scope);

/// Whether the application has created it, and only this mirror of another engine writes it.
bool follows_declarations(const MirroredTable& table);

/// Lifetime/threads: one transaction; the arguments of the constructor outlive it
class TableMigration {
 public:
  /// @param actual what the mirror has now
  TableMigration(DdlSession& session, TableRegistry& registry, MirroredTable& table, rows::Schema actual)
      : session_(session), registry_(registry), table_(table), actual_(std::move(actual)) {}

  /// The table does not exist yet.
  core::Result<void> create(const rows::Schema& wanted);
  /// Somebody else has created it. Call migrate() next.
  core::Result<void> adopt(const rows::Schema& wanted);
  /// `current`: they stay valid. `cleared`: the table is to be emptied. `kept`: they stay, although the source's have
  /// changed.
  enum class Rows { current, cleared, kept };
  core::Result<void> migrate(rows::Schema wanted, Rows rows, std::string_view action);
  /// Of the objects that came from the source.
  /// @return whether any was dropped
  core::Result<bool> drop_objects(const std::function<bool(const ObjectKind&, const rows::NativeObject&)>& is_dropped);
  /// Gives a column with a provisional type the next wider one.
  /// @return `refusal` if there is none
  core::Result<void> widen(const std::string& column, const core::Error& refusal);
  /// Adds it to the enum type of the column's cast, or else widens the column.
  core::Result<void> admit_label(const std::string& column, const std::string& label, const core::Error& refusal);
  /// Creates a unique index on the key, unless there is one.
  core::Result<void> create_key();
  /// For FROM: without the tables that inherit from it.
  std::string scope() const { return (find_object(actual_, "partition_key") ? "" : "ONLY ") + table_.name; }

 private:
  core::Result<void> refresh();
  /// PostgreSQL would alter a parent's children too, and refuses to alter what a child has inherited.
  core::Result<void> unlink();
  core::Result<void> alter(const std::string& action);
  core::Result<void> rename_table_aside(const std::string& name);
  core::Result<void> rename_column_aside(const std::string& name);
  core::Result<void> rename_columns(const rows::Schema& wanted, bool has_lasting_numbers);
  core::Result<void> migrate_column(const rows::Column& column, const rows::Schema& wanted, Rows rows);
  /// A table that somebody else has created follows another engine only where the source's declaration changes.
  core::Result<bool> keeps_type(const rows::Column& actual, const rows::Schema& wanted) const;
  /// From a nearest type, while the table has rows.
  core::Result<void> follow_nearest_type(const rows::Column& column, const rows::Column& actual, Rows rows);
  /// The values get the texts that the source has sent.
  core::Result<void> convert_column(rows::Column actual, const std::string& type);
  /// Drops the objects that are in its way, and recreates the views on the column.
  /// @param value of its USING clause, if any
  core::Result<void> alter_type(const std::string& column, const std::string& type, const std::string& value = {});
  core::Result<void> change_type(const rows::Column& column, const rows::Column& actual, Rows rows);
  core::Result<void> detach_partitions(const rows::Schema& wanted, std::string_view action);
  core::Result<void> create_partitions(const rows::Schema& wanted);
  core::Result<void> check_composites(const rows::Schema& wanted) const;

  // In adopted_columns.cpp.
  /// Whether the mirror adds the column or gives it another kind of type, or has done so before.
  core::Result<bool> needs_chosen_type(const rows::Column& column, const rows::Schema& wanted) const;
  /// Such columns get the types that they would have in a created table.
  core::Result<void> choose_new_types(rows::Schema& wanted) const;
  /// Lets the other columns take what a migration has allowed on the source. None becomes narrower.
  core::Result<void> follow_declarations(rows::Schema& wanted);
  core::Result<void> make_room(const rows::Column& actual, const rows::DataType& needed);

  DdlSession& session_;
  TableRegistry& registry_;
  MirroredTable& table_;
  rows::Schema actual_;
  bool is_unlinked_ = false;
};

std::string column_clause(const rows::Column& column);
std::string create_table_statement(const std::string& name, const rows::Schema& wanted);

}  // namespace flexi::connectors::postgres
