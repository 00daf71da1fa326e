// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::postgres {

/// "postgres://user:password@host/database/table": a row is a message.
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::postgres
