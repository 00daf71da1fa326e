// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::nats {

/// "nats://one:4222,two:4222/orders.new": a subject, of a JetStream stream or of core NATS. "natss://" is over TLS.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to);

}  // namespace flexi::connectors::nats
