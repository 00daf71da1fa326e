// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

namespace flexi::connectors::redis {

const Connector kConnector{
    .schemes = {"redis", "rediss"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::reader_group,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .summary = "Entries of a Redis or Valkey stream",
    .example = "redis://host:6379/stream",
    .guarantees = "Order is kept. Each message is stored once."};

}  // namespace flexi::connectors::redis
