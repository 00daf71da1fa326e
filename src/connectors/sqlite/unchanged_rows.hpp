// SPDX-License-Identifier: Apache-2.0
#pragma once

// Scans the table while the source's rows arrive, and hashes both as SQLite stores them. Staging all rows would take as
// much temporary disk as the table.

#include <memory>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/table.hpp"
#include "tables/sync/merge_dialect.hpp"

namespace flexi::connectors::sqlite {

/// The session and the options outlive its calls. Null: the table has no row ids.
std::unique_ptr<tables::UnchangedRows> make_unchanged_rows(Session& session, Table table, tables::Staging staging,
                                                           const WriteOptions& options);

}  // namespace flexi::connectors::sqlite
