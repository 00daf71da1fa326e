// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connectors/endpoint_kind.hpp"
#include "core/transport.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Makes the client of a service that is not ours.
using ConnectForeign = std::function<core::Result<std::unique_ptr<core::Client>>(std::string endpoint)>;

/// Whether messages go to a foreign system there, which takes many at once; else a service of our own kind stands there.
bool is_foreign(const drivers::Endpoint& destination);

/// One entry of `from`.
struct OpenedSource {
  std::string name, id_field;
  std::unique_ptr<connectors::Source> source;
};
/// @param reader Endpoint::reader
/// @return invalid_argument that says what is wrong with the address, or which schemes there are
core::Result<OpenedSource> open_source(std::string_view url, std::string reader = "flexiconnect");

/// @return what delivers there, null where it is a service; invalid_argument that says why no messages can go there
core::Result<std::unique_ptr<connectors::Destination>> check_destination(const std::string& url);
/// One entry of `to`: a foreign system, or a service at the address of one of our transports.
core::Result<std::unique_ptr<core::Client>> open_destination(const std::string& url, const ConnectForeign& connect, const drivers::wire::Process& process);

/// A client behind the action's `when` and `shape`, where it has some.
core::Result<std::unique_ptr<core::Client>> shaped(std::unique_ptr<core::Client> client, const std::string& action,
                                                   const services::broker::CustomActionOptions& options, runtime::Metrics& metrics);

/// What the messages of an action for one of its destinations are called in the queue, and where they are shown: "orders@kafka://one:9092/orders".
/// @param url has been checked
std::string delivery_name(std::string_view action, const std::string& url);

/// A list from the environment ends an entry at each comma, also between the hosts of one: what has no scheme belongs to the entry before it.
void join_hosts(std::vector<std::string>& urls);

/// Every `from`, `to`, `when` and `shape` that can't be, with its path below the table: "orders.to".
runtime::Problems check_endpoints(const services::broker::CustomActions& actions);
/// Likewise those that promise less than people may think.
runtime::Problems doubt_endpoints(const services::broker::CustomActions& actions);

}  // namespace flexi::apps
