// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "connectors/mysql/changes/binlog/statement.hpp"
#include "connectors/mysql/changes/position.hpp"

namespace flexi::connectors::mysql::changes {

/// The definition after an ALTER TABLE that leaves all values and the key as they are. None: the table needs a new
/// snapshot.
/// @param current from the catalog, which may show later migrations; a type is taken from it only if the statement
/// declares the same
std::optional<TableDefinition> migrate_in_place(const TableDefinition& earlier, const binlog::Statement& statement,
                                                const TableDefinition& current);

}  // namespace flexi::connectors::mysql::changes
