// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "apps/flows/addresses/endpoint_names.hpp"
#include "connectors/connector.hpp"
#include "core/diagnostics.hpp"
#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "pipeline/delivery/destination_client.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::expressions {
struct MirrorPolicy;
}

namespace flexi::apps {

class OwnServices;

/// Creates the client of a webhook or an external service.
using ConnectForeign = std::function<core::Result<std::unique_ptr<core::Client>>(std::string endpoint)>;

std::span<const connectors::Connector* const> all_connectors();
/// Null for services and unknown schemes. That of an HTTP address has no destination, because that is a webhook.
const connectors::Connector* connector_of(const drivers::Endpoint& endpoint);

/// The path of a `file:` address. None for other addresses, templates, standard input and output, pipes and devices.
std::optional<std::string> file_path_of(const std::string& url);

/// The connector's placement, unless the options `shared` or `readers` change it.
/// @return invalid_argument
core::Result<connectors::Connector::Placement> placement_of(drivers::Endpoint endpoint);

/// One entry of `from`.
struct OpenedSource {
  std::string name, id_field;
  std::unique_ptr<core::Source> source;
};
/// @param reader Endpoint::reader
/// @return invalid_argument that says what is wrong with the address, or lists the schemes
core::Result<OpenedSource> open_source(std::string_view url, std::string reader = "flexiconnect", bool peek = false);
/// With what only an HTTP source has: the entry's headers and OAuth, and its action's `public_only`.
core::Result<OpenedSource> open_source(const runtime::NamedAddress& entry, bool public_only,
                                       std::string reader = "flexiconnect", bool peek = false);

/// @return the connector's destination, not yet connected; null for a valid address of a webhook or service
/// @param services what `log:` delivers to
core::Result<std::unique_ptr<core::Destination>> check_destination(const std::string& url,
                                                                   OwnServices* services = nullptr);
/// `log:`, `mail:` or `action:`, which only a server's actions can deliver to.
bool is_own_service(const std::string& url);
/// Any destination as a request handler, for messages that do not come from a journal.
core::Result<std::unique_ptr<core::Client>>
open_destination(const std::string& url, const std::string& action, const ConnectForeign& connect,
                 runtime::LogSink& log, const core::Diagnostics& diagnostics, OwnServices* services,
                 pipeline::DestinationClientOptions options = {});

/// Applies the action's `when` and `shape`, if it has any, before `client`.
core::Result<std::unique_ptr<core::Client>> shaped(std::unique_ptr<core::Client> client, const std::string& action,
                                                   const std::string& when, const std::string& shape,
                                                   runtime::Metrics& metrics, const core::Diagnostics& diagnostics,
                                                   const expressions::MirrorPolicy* mirror = nullptr);

}  // namespace flexi::apps
