// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/flows/adapters/own_services.hpp"
#include "connectors/connector.hpp"

namespace flexi::apps {

/// "mail:". It is a service, so its factory only validates the address, and returns null.
extern const connectors::Connector kMailConnector;

/// Turns each message into a mail, and sends that through the mail service.
core::Result<std::unique_ptr<core::Client>> make_mail_client(const drivers::Endpoint& to, OwnServices& services);

}  // namespace flexi::apps
