// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares rows in DuckDB's own representation. Staging all rows and joining them would take several times the table's
// size in memory or on disk.

#include <memory>

#include "connectors/duckdb/catalog.hpp"
#include "tables/sync/merge_dialect.hpp"

namespace flexi::connectors::duckdb {

/// The session outlives it, and runs no statement during the scan.
std::unique_ptr<tables::StoredRows> make_stored_rows(Session& session, Table table, tables::Staging staging,
                                                     bool may_round);

}  // namespace flexi::connectors::duckdb
