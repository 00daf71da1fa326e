// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/connector.hpp"

namespace flexi::apps {

/// HTTP as a source. As a destination, the same address is a webhook.
extern const connectors::Connector kHttpConnector;

/// Gives src/connectors/http the logins and guards of webhooks.
/// @param from the entry's address, without the options that all sources have
/// @param public_only the action's
core::Result<std::unique_ptr<core::Source>> make_http_source(const runtime::NamedAddress& entry,
                                                             const drivers::Endpoint& from, bool public_only);

}  // namespace flexi::apps
