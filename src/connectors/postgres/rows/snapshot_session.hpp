// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the tables of a run in one REPEATABLE READ snapshot, which further sessions import. Each table is read within a
// savepoint, whose rollback releases its locks.

#include <span>

#include "drivers/endpoint/endpoint.hpp"
#include "tables/database.hpp"
#include "tables/read/snapshot_session.hpp"

namespace flexi::connectors::postgres {

/// @param listed has listed the tables, and gives its connection to the first snapshot; or null
/// @param sources tables or queries of one database
core::Result<tables::BeginSnapshot> plan_snapshots(tables::Database* listed,
                                                   std::span<const drivers::Endpoint> sources);

}  // namespace flexi::connectors::postgres
