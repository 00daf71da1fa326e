// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::postgres {

/// "postgres://user:password@host/database/table": a row is a message.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to);

}  // namespace flexi::connectors::postgres
