// SPDX-License-Identifier: Apache-2.0
#pragma once

// The SQL that writes rows. Except for COPY, parameter N is an array with the cells of column N.

#include <span>
#include <string>

#include "connectors/postgres/row_converter.hpp"

namespace flexi::connectors::postgres {

using Columns = std::span<const Column* const>;

/// Whether the column's cells are raw bytes rather than text.
inline bool is_raw(const Column* column, const Target& target) { return column == target.payload && column->base_type == "bytea"; }

std::string copy_statement(const TableAddress& address, Columns columns);
/// Skips known ids, or updates known keys. @param reset further columns, which an update sets to their defaults
std::string insert_statement(const TableAddress& address, const Target& target, Columns columns, bool has_own_ids, Columns reset = {});
/// Updates the rows with the given keys, and inserts none.
std::string update_statement(const TableAddress& address, const Target& target, Columns columns);
/// Deletes the rows with the given keys.
std::string delete_statement(const TableAddress& address, const Target& target);
/// Returns a row if the table has one of the ids with other values.
std::string conflict_query(const TableAddress& address, const Target& target, Columns columns);
/// Converts a text expression to the column's type, without truncating it.
std::string converted(const std::string& expression, const Column& column);

}  // namespace flexi::connectors::postgres
