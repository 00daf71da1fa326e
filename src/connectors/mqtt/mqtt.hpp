// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::mqtt {

/// "mqtt://host:1883/sensors/+/temperature", "mqtts://…" over TLS: MQTT 5 and 3.1.1, QoS 1.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to);

}  // namespace flexi::connectors::mqtt
