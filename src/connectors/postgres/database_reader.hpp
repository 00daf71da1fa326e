// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/postgres/table.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "tables/database.hpp"

namespace flexi::connectors::postgres {

/// Of either side of a mirror. It ignores the options that do not concern the connection.
core::Result<TableAddress> reader_address(const drivers::Endpoint& endpoint);
/// Connector::open_database. It needs only SELECT, and also works on a standby and behind a pooler.
core::Result<std::unique_ptr<tables::Database>> open_database(const drivers::Endpoint& endpoint);
/// Of such a database, which opens another one if it is used again.
/// @return null if it has none
std::unique_ptr<pg::BlockingConnection> take_connection(tables::Database* database);

}  // namespace flexi::connectors::postgres
