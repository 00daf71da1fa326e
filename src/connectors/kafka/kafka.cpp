// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/kafka.hpp"

namespace flexi::connectors::kafka {

const Connector kConnector{
    .schemes = {"kafka", "kafkas"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::reader_group,
    .placement = Connector::Placement::group,
    .can_peek = true,
    .summary = "Records of a Kafka topic",
    .example = "kafka://host:9092/topic",
    .guarantees = "Order is kept per key. Each message is stored once."};

}  // namespace flexi::connectors::kafka
