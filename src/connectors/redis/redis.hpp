// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::redis {

/// "redis://host:6379/stream", "rediss://…" over TLS: Redis Streams.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to);

}  // namespace flexi::connectors::redis
