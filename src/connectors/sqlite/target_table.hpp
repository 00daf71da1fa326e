// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/table.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::sqlite {

/// Without what the catalog knows of created columns.
tables::TableDefinition definition_of(const Table& table);

/// A table with the same columns, which takes the rows instead.
struct StagingTable {
  std::string name{};
  bool is_outdated = false;  ///< a row has altered the table itself, so that row and all later ones are left out
};

/// The arguments outlive it.
std::unique_ptr<tables::TargetTable> make_target_table(Session& session, Table table, const WriteOptions& options,
                                                       tables::TableStore::Counts& counts,
                                                       StagingTable* staging = nullptr);

}  // namespace flexi::connectors::sqlite
