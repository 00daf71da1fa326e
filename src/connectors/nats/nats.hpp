// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"
#include "drivers/endpoint/targets.hpp"

namespace flexi::connectors::nats {

/// "nats://one:4222,two:4222/orders.new": a subject, of a JetStream stream or of core NATS. "natss://" is over TLS.
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);
core::Result<std::unique_ptr<core::Destination>> make_templated_destination(const drivers::Endpoint& to,
                                                                            const drivers::TargetPattern& pattern);

}  // namespace flexi::connectors::nats
