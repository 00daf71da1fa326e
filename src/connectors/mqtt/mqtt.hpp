// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::mqtt {

/// "mqtt://host:1883/sensors/+/temperature", "mqtts://…" over TLS: MQTT 5 and 3.1.1, QoS 1.
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::mqtt
