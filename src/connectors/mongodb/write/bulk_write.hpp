// SPDX-License-Identifier: Apache-2.0
#pragma once

// One ordered command for the changes of several collections. Source: MongoDB 8.0 manual, "bulkWrite"

#include <span>
#include <string>

#include "connectors/mongodb/write/operations.hpp"
#include "connectors/mongodb/write/upserter.hpp"

namespace flexi::connectors::mongodb {

/// Not through a router, because an upsert there depends on the collection's shard key.
bool takes_bulk_writes(const ServerInfo& server);
/// Whether the last error shows that the server lacks the command after all, as with an older compatibility version.
bool is_unknown_command(const Connection& connection);
/// @param operations upserts and removes
core::Result<WriteResult> bulk_write(Connection& connection, const std::string& database,
                                     std::span<const Operation> operations);

}  // namespace flexi::connectors::mongodb
