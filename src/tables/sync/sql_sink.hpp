// SPDX-License-Identifier: Apache-2.0
#pragma once

// The sink of PostgreSQL, MySQL, SQLite and DuckDB.
//
// Invariant: one transaction changes the rows of a group's tables, and their rows of `flexiconnect_syncs`.
// Invariant: no foreign key cascades.
// Recovery: none is needed. Where DDL commits, a killed run may leave new columns, or a new and empty table.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tables/sync/triggers.hpp"
#include "tables/table_sink.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::tables {

/// Each call gives another connection.
/// @param spelling of the table's name, without its schema; empty: as in its address
using OpenTable = std::function<core::Result<std::unique_ptr<ReplaceableTable>>(const std::string& spelling)>;

/// Its groups are the tables that foreign keys or checked triggers connect. Within one, a table precedes those that it
/// refers to.
/// @param tables of one database
core::Result<std::unique_ptr<TableSink>> make_sql_sink(std::vector<OpenTable> tables, TriggerMode triggers);

}  // namespace flexi::tables
