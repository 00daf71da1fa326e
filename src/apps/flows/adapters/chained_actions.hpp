// SPDX-License-Identifier: Apache-2.0
#pragma once

// The destination `action:NAME`, whose messages become the input of another action.

#include <set>

#include "connectors/connector.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

extern const connectors::Connector kActionConnector;

/// NAME, or empty for any other address.
std::string chained_action(const std::string& url);
/// The actions that this one's messages reach, directly or not. It is among them if there is a cycle.
std::set<std::string> downstream_actions(const services::broker::CustomActions& actions, const std::string& name);

}  // namespace flexi::apps
