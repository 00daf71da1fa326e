// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::file {

/// "file:orders.jsonl", "file:///var/spool/orders.csv?format=csv", "-": one message for each line, row or JSON value.
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::file
