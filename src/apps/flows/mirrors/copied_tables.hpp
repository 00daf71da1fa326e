// SPDX-License-Identifier: Apache-2.0
#pragma once

// The names of the tables and columns on both sides of a mirror. All calls block, and change nothing.

#include <functional>
#include <string>

#include "apps/flows/mirrors/mask_coverage.hpp"
#include "tables/masks/inheritance.hpp"

namespace flexi::apps {

using TableTest = std::function<bool(const rows::Schema&)>;

/// Only the names of a table and its ancestors, and the names and families of its columns, as TablesByName has them.
rows::Schema outline_of(const rows::Schema& definition, const tables::Ancestors& ancestors = {});
/// @param definition as a source sends it
bool has_parent(const rows::Schema& definition);

/// The tables that a change source selects. A collection's columns are the fields of its first documents.
/// @param only if not empty, no other table is read
core::Result<TablesByName> read_selected_tables(const std::string& source_url, const std::string& only = {});

/// Those of `selected` that a mirror has copied to this database or folder, with the columns that they had then.
/// Empty for any other destination.
/// @param needs_proof such a table does not count if it has been dropped there, or if somebody else has created it and
/// it has no rows
core::Result<TablesByName> read_copied_tables(const std::string& destination_url, const TablesByName& selected,
                                              const TableTest& needs_proof);

}  // namespace flexi::apps
