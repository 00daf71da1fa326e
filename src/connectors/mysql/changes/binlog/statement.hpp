// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a logged statement does to tables.
//
// Invariant: a statement or ALTER TABLE clause that is not understood counts as one that changes rows.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/changes/binlog/sql_tokens.hpp"

namespace flexi::connectors::mysql::binlog {

/// A column's type, equal for its spellings in a statement and in the catalog.
struct DeclaredType {
  std::string name{};
  std::vector<std::string> arguments{};
  bool is_unsigned = false;

  static DeclaredType take(SqlCursor& sql);
  static DeclaredType of(std::string_view text);
  friend bool operator==(const DeclaredType&, const DeclaredType&) = default;
};

struct ColumnEdit {
  std::string from{}, to{};  ///< one is empty if the column is added or dropped
  DeclaredType type{};       ///< without a name: it stays
  bool is_required = false;
  bool sets_values = false;     ///< of existing rows
  bool is_conditional = false;  ///< IF [NOT] EXISTS
};

struct Statement {
  enum class Kind {
    none,
    begin,
    xa_begin,
    commit,
    rollback,
    savepoint,
    rollback_to,
    xa_commit,
    xa_rollback,
    write,
    grant,
    truncate,
    define,
    drop_database
  };

  Kind kind = Kind::none;
  std::string name{};  ///< of the savepoint, XA transaction or database
  std::vector<TableName> tables{};

  // Of `define`.
  std::vector<ColumnEdit> edits{};
  bool changes_rows = false;
  bool changes_unique_keys = false;
  bool changes_references = false;  ///< so the catalog may no longer show the foreign keys that acted before it

  static Statement parse(std::string_view text, std::string_view default_database, std::uint64_t sql_mode);
};

}  // namespace flexi::connectors::mysql::binlog
