// SPDX-License-Identifier: Apache-2.0
#pragma once

// The SQL that writes rows. Except for COPY, parameter N is an array with the cells of column N.

#include <span>
#include <string>

#include "connectors/postgres/write/row.hpp"

namespace flexi::connectors::postgres {

using Columns = std::span<const Column* const>;

/// An expression that makes the current transaction's commit wait for the disk. It keeps a stricter setting, and also
/// works behind a pooler.
inline constexpr const char* kDurableCommit =
    "set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'local'), true)";

/// Whether the column's cells are raw bytes rather than text.
inline bool is_raw(const Column* column, const Target& target) {
  return column == target.payload && column->base_type == "bytea";
}

std::string copy_statement(const TableAddress& address, Columns columns);
/// Skips known ids, or updates known keys.
/// @param reset further columns, which an update sets to their defaults
std::string insert_statement(const TableAddress& address, const Target& target, Columns columns, bool has_own_ids,
                             Columns reset = {});
/// Inserts the rows whose keys the table lacks, without ON CONFLICT.
/// @param scope here and below: the table's name, possibly after ONLY
std::string insert_missing_statement(const TableAddress& address, const std::string& scope, const Target& target,
                                     Columns columns);
/// Updates the rows with the given keys, and inserts none.
std::string update_statement(const std::string& scope, const Target& target, Columns columns, Columns reset = {});
/// Finds the rows that have one of the keys, but another value of `changed`, which is one of `columns`.
std::string outdated_query(const std::string& scope, const Target& target, Columns columns, const Column& changed);
/// Deletes those rows, and inserts them with the given value of `changed`. Their other columns stay.
std::string reinsert_statement(const TableAddress& address, const std::string& scope, const Table& table,
                               const Target& target, Columns columns, const Column& changed);
/// Deletes the rows with the given keys.
std::string delete_statement(const std::string& scope, const Target& target);
/// Updates one row that equals `before`, or deletes it if `after` is empty. The parameters are single cells: those of
/// `before`, then those of `after`.
std::string keyless_statement(const std::string& scope, Columns before, Columns after,
                              std::span<const pg::Value> parameters);
/// Returns a row if the table lacks one of the keys or ids.
std::string missing_query(const TableAddress& address, const Target& target, Columns columns);
/// Returns a row if the table has one of the ids with other values.
std::string conflict_query(const TableAddress& address, const Target& target, Columns columns);
/// A digest of the stored values of that row's columns. It has no parameters.
std::string sample_query(const std::string& scope, const Target& target, const Row& row);
/// Converts a text expression to the column's type, without truncating it.
std::string converted(const std::string& expression, const Column& column);

}  // namespace flexi::connectors::postgres
