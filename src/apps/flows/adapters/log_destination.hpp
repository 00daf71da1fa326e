// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/flows/adapters/own_services.hpp"
#include "connectors/connector.hpp"

namespace flexi::apps {

/// "log:". Its factory only validates the address.
extern const connectors::Connector kLogConnector;

/// @param services null: it cannot deliver
core::Result<std::unique_ptr<core::Destination>> make_log_destination(const drivers::Endpoint& to,
                                                                      OwnServices* services);

}  // namespace flexi::apps
