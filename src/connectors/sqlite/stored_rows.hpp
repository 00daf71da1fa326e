// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares rows as SQLite stores them. Staging all rows would take as much temporary disk as the table.

#include <memory>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/table.hpp"
#include "tables/sync/merge_dialect.hpp"

namespace flexi::connectors::sqlite {

/// The session and the options outlive its calls. Null: the table has no row ids.
std::unique_ptr<tables::StoredRows> make_stored_rows(Session& session, Table table, tables::Staging staging,
                                                     const WriteOptions& options);

}  // namespace flexi::connectors::sqlite
