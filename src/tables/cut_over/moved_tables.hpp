// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tables/cut_over/application_catalog.hpp"
#include "tables/selection.hpp"

namespace flexi::tables {

/// The selected tables that both sides have.
/// Lifetime/threads: the databases and the selection outlive it
struct MovedTables {
  struct Side {
    Database& database;
    std::vector<Schema> tables{};  ///< in the same order on both sides

    ApplicationCatalog& catalog() const { return ApplicationCatalog::of(database); }
    std::string name(std::size_t index) const { return display_name(tables[index].schema, tables[index].table); }
  };

  Side source, mirror;
  const Selection& selection;

  static core::Result<MovedTables> of(Database& source, Database& mirror, const Selection& selection);
  std::size_t size() const { return source.tables.size(); }
  /// The source's names of the tables that the application has created.
  core::Result<std::set<std::string>> adopted_names() const;
  /// Those of them whose columns no migration of the source has added or redefined since.
  core::Result<std::set<std::string>> names_with_own_definitions() const;
  /// Whether the mirror has chosen types in any table, because its source is another engine.
  core::Result<bool> has_derived_tables() const;
};

/// "a, b and 7 more"
std::string listed(const std::vector<std::string>& names);

}  // namespace flexi::tables
