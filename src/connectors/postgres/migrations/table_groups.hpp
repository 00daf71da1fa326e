// SPDX-License-Identifier: Apache-2.0
#pragma once

// Work on many tables in a fixed number of round trips. What is unusual or refused is left to Migrator, which handles
// one table at a time, and explains errors.

#include <set>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/migrations/table_migration.hpp"

namespace flexi::connectors::postgres {

/// An index is built faster after the rows are there. That needs a snapshot that has each key once, and keys that stay
/// distinct when they are converted.
bool gets_key_after_rows(const rows::Schema& definition);

/// Creates and registers the tables.
/// @return false: it has created none, because one has a predecessor or partitions, or was refused
core::Result<bool> create_table_group(DdlSession& session, TableRegistry& registry,
                                      std::span<const MirroredTable> group);

/// As DdlSession::describe(), of tables that exist.
core::Result<std::vector<rows::Schema>> describe_table_group(DdlSession& session, std::span<const MirroredTable> group);

/// The missing objects of one kind.
class ObjectGroup {
 public:
  ObjectGroup(const ObjectKind& kind, const std::set<std::string>& refused_statements, bool ignores_foreign_keys);

  /// Both must stay in place until create() has returned.
  void add(const MirroredTable& table, rows::Schema& actual);
  /// Up to the first that is refused. It adds those that it has created to their table's `actual`.
  core::Result<void> create(DdlSession& session);

 private:
  struct Missing {
    const rows::NativeObject& object;
    rows::Schema& actual;
    std::string sql;
  };

  const ObjectKind& kind_;
  const std::set<std::string>& refused_statements_;
  const bool is_plain_;
  std::vector<Missing> missing_;
};

}  // namespace flexi::connectors::postgres
