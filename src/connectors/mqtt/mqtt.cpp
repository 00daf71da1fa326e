// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

namespace flexi::connectors::mqtt {

const Connector kConnector{.schemes = {"mqtt", "mqtts"},
                           .source = make_source,
                           .destination = make_destination,
                           .summary = "Messages of an MQTT topic, with QoS 1",
                           .example = "mqtt://host:1883/topic",
                           .guarantees = "Order is kept per topic. Each message is delivered at least once."};

}  // namespace flexi::connectors::mqtt
