// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/value_limits.hpp"

namespace flexi::connectors::postgres {

/// A table that changes are applied to. Its definition has no connection.
struct Mirror {
  TableAddress address;
  std::string name{};  ///< quoted, with its schema
  /// For UPDATE, DELETE and TRUNCATE: its name, after ONLY if its children have events of their own.
  std::string scope{};
  Table definition{};
  std::vector<std::string> primary_key{};
  std::string primary_key_name{};
  ValueLimits limits{};
  bool has_update_rules = false;  ///< they rule out ON CONFLICT, even if they do not fire
  bool is_referenced = false;     ///< by a foreign key, which rules out TRUNCATE even if it is not enforced
  bool takes_copy = false;
  bool is_readable = false;         ///< the role may select all its columns
  std::string output_settings{};    ///< those of the session that affect a value's text
  std::int64_t unique_indexes = 0;  ///< with exclusion constraints, and those of single partitions
  bool is_defined = false;          ///< a control event has defined it
  std::string document{};           ///< tables::Schema::document of that definition, if it has this column

  /// @return not_found if there is no such table
  static core::Result<Mirror> describe(TableAddress address, pg::BlockingConnection& connection);
  /// Sets the last two members.
  core::Result<void> read_registry(pg::BlockingConnection& connection);
};

}  // namespace flexi::connectors::postgres
