// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/postgres.hpp"

namespace flexi::connectors::postgres {

const Connector kConnector{
    .schemes = {"postgres", "postgresql"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .can_peek = true,
    .summary = "Rows of a PostgreSQL table",
    .example = "postgres://user:password@host/database/table",
    .guarantees =
        "Order is kept. Each row is read once, also if it commits late. Each message is stored once, by an id column, an upsert key or a cursor row."};

}  // namespace flexi::connectors::postgres
