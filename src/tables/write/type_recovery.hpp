// SPDX-License-Identifier: Apache-2.0
#pragma once

// A column that `sync` has made text for some odd values, or for its source's new type, gets a type again once the
// values that needed text are gone.
//
// Invariant: this follows the commit of the rows, and only converts texts that are stored. So it needs no rollback,
// which some databases lack for DDL, and a run that ends before it leaves the work to the next.
// Invariant: every stored text spells a value of the new type, in the form that the database reads.

#include <span>
#include <string>
#include <vector>

#include "tables/write/fit_to_rows.hpp"

namespace flexi::tables {

class RowsPlan;

/// Whether recover_types() tries to give a column such a type. MySQL refuses booleans and times with a zone.
bool is_recoverable(Type family);

/// Appends the columns that the plan has widened to text, or has created as text although most values have a type.
/// @param first the first rows that it has covered
void list_columns_made_text(RowsPlan& plan, const TableDefinition& altered, std::span<const rows::Row> first,
                            std::vector<std::string>& names);

/// Those of the columns that are still text by our choice, without repetitions.
std::vector<std::string> recoverable_columns(const TableDefinition& table, const std::vector<std::string>& columns);

/// Connects, and gives each column the type that a new one would get, if its stored values allow that. The rows are
/// right either way, so a failure is a note.
/// @param content needs only `replay`
void recover_types(TableStore& store, const WriteOptions& options, const std::vector<std::string>& columns,
                   WholeContent content, const core::Diagnostics& diagnostics);

}  // namespace flexi::tables
