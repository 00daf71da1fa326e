// SPDX-License-Identifier: Apache-2.0
#pragma once

// Masks, filters and steps name tables and columns, so a copy or a rename takes values out of their reach. These rules
// find that by comparing a source's tables with those that were copied before.

#include <map>
#include <string>
#include <string_view>

#include "core/diagnostics.hpp"
#include "steps/chain.hpp"
#include "tables/schema.hpp"

namespace flexi::apps {

/// By display_name(), which is also their Schema::table. A table without columns is one whose columns are unknown.
using TablesByName = std::map<std::string, rows::Schema>;

/// Format: one line of rows::Schema::str() for each table.
std::string format_table_lines(const TablesByName& all);
core::Result<TablesByName> parse_table_lines(const std::string& text);

/// Removes the tables and columns that `known` lacks.
void keep_known(TablesByName& all, const TablesByName& known);

struct MaskCoverage {
  using Names = steps::TableUse::Names;

  steps::TableUses uses{};   ///< the masks and filters of single tables
  Names masked{}, named{};   ///< by the other steps, in every table
  steps::TableUse common{};  ///< the masks of every table, whose columns are also in `masked`

  static MaskCoverage of(const steps::Chain& chain);
  bool empty() const { return uses.empty() && named.empty(); }
  /// Whether the mirror is meant to lack some of the source's values.
  bool hides_values() const { return !uses.empty() || !masked.empty(); }

  /// The table with masks or filters whose columns `table` has, as they are in `versions`.
  /// @return empty if there is none, or if `table` has its own or inherits masks
  std::string original_of(const rows::Schema& table, const TablesByName& versions) const;
  /// @return conflict if `table` has an original now or had one at the last copy, and was not copied then
  core::Result<void> check_table(const rows::Schema& table, const TablesByName& current,
                                 const TablesByName& copied) const;
  /// Needs no column numbers, which do not last from one snapshot to the next.
  /// @return conflict if the values of a named column may now be in another one
  core::Result<void> check_columns(const rows::Schema& table, const rows::Schema& former) const;
  /// @param definition as a source sends it, with its indexes
  /// @return conflict if a mask would give a unique column the same fake value twice
  core::Result<void> check_unique_columns(const std::string& name, const rows::Schema& definition) const;
  /// Names the table if it is new, or else its new columns that have no mask.
  void report_additions(const rows::Schema& table, const TablesByName& copied,
                        const core::Diagnostics& diagnostics) const;
};

/// For a column that steps name.
core::Error renamed_column_error(const std::string& table, const std::string& former_name, const std::string& name);

}  // namespace flexi::apps
