// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::file {

/// "file:orders.jsonl", "file:///var/spool/orders.csv?format=csv", "-": one message a line, or a row.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
core::Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to);

}  // namespace flexi::connectors::file
