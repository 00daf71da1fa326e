// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/mysql/write/session.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::connectors::mysql {

tables::TableDefinition definition_of(const Table& table);
/// The session and the source outlive it.
/// @param source as for TableWriter
std::unique_ptr<tables::TargetTable> make_target_table(WriteSession& session, Table table, const rows::Schema* source,
                                                       bool may_round);
/// For a nullable copy of a table. In MariaDB, a copied column without a default still refuses a row that lacks it.
std::unique_ptr<tables::TargetTable> make_staging_table(WriteSession& session, Table table, bool may_round);

}  // namespace flexi::connectors::mysql
