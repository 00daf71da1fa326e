// SPDX-License-Identifier: Apache-2.0
#pragma once

// Format: `flexiconnect_tables` has a row for each table of a mirror: name, owner, other_writer, definition
// (Schema::str()) and renaming_from.

#include <string>
#include <string_view>

#include "connectors/mysql/write/session.hpp"
#include "tables/ownership.hpp"

namespace flexi::connectors::mysql {

struct RegistryEntry {
  tables::Ownership ownership{};
  tables::Schema definition{};  ///< the source's, as last applied
  /// During an ALTER TABLE that renames columns, their names before it. DDL commits by itself, so after a crash this
  /// tells whether it has run.
  std::string renaming_from{};

  static core::Result<RegistryEntry> load(WriteSession& session, const std::string& table);
  /// Commits.
  core::Result<void> save(WriteSession& session, const std::string& table) const;
};

/// Keeps a mirror that owns the table from clearing this flow's rows, if the user may write the registry.
core::Result<void> register_other_writer(WriteSession& session, const std::string& table, std::string_view label);
/// Keeps other flows from altering or claiming the table until the end of this delivery.
core::Result<void> lock_definition(WriteSession& session, const std::string& table);

}  // namespace flexi::connectors::mysql
