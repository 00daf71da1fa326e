// SPDX-License-Identifier: Apache-2.0
#pragma once

// The names under which the state of sources and destinations is stored. Journals, queue names and message ids depend
// on them, so the result for an existing address must never change.

#include <string>
#include <string_view>
#include <vector>

#include "core/endpoint_identity.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// RabbitMQ's queues are named by labels, so there a label keeps the tokens in its address.
enum class Buffer { journal, rabbitmq };

/// One identity for each entry of an action's `from` or `to`, in the same order. No identity depends on that order.
std::vector<core::EndpointIdentity> identities_of(std::string_view action,
                                                  const std::vector<runtime::NamedAddress>& entries,
                                                  Buffer buffer = Buffer::journal);

/// EndpointIdentity::address of a URL. Any other text, such as a name, is returned unchanged.
std::string canonical_address(const std::string& url);

/// Whether their canonical addresses differ at most in the path.
bool is_same_server(const drivers::Endpoint& one, const drivers::Endpoint& other);

/// EndpointIdentity::plain_label of a URL: "orders@kafka://one:9092/orders".
std::string delivery_name(std::string_view action, const std::string& url);

/// The labels of all destinations of all actions, for RabbitMQ.
std::vector<std::string> delivery_labels(const services::broker::CustomActions& actions);

}  // namespace flexi::apps
