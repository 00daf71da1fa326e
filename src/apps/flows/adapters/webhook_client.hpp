// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "apps/flows/addresses/service_address.hpp"
#include "core/transport.hpp"
#include "services/broker/destination_options.hpp"
#include "transports/http/http.hpp"

namespace flexi::apps {

/// @param is_listed whether its host may be shown among the peers
using ConnectWebhook = std::function<core::Result<std::unique_ptr<core::Client>>(
    const std::string& url, const transports::http::WebhookOptions& options, bool is_listed)>;

/// An HTTP address and its logins, checked and with their references expanded.
struct ResolvedWebhook {
  ServiceAddress address;
  transports::http::WebhookOptions options{};
  services::broker::OAuthOptions oauth{};
};

core::Result<ResolvedWebhook> resolve_webhook(const std::string& url,
                                              const services::broker::DestinationOptions& options);

/// Checks what make_webhook_client() needs, without connecting.
core::Result<void> check_webhook(const std::string& url, const services::broker::DestinationOptions& options);

/// A webhook with its login, headers and OAuth token. Its errors contain none of their values.
core::Result<std::unique_ptr<core::Client>> make_webhook_client(const std::string& url,
                                                                const services::broker::DestinationOptions& options,
                                                                const ConnectWebhook& connect);

/// Changes whenever the destination needs a new client, also through a reference.
std::string connection_key(const runtime::NamedAddress& entry, const services::broker::DestinationOptions& options);

}  // namespace flexi::apps
