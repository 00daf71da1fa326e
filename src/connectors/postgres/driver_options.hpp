// SPDX-License-Identifier: Apache-2.0
#pragma once

// Options that hosting providers print in their connection strings. Source: PostgreSQL manual, "Parameter Key Words"

#include <algorithm>
#include <string_view>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::postgres {

/// Whether the option is passed to libpq.
inline bool is_driver_option(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "application_name", "connect_timeout",          "fallback_application_name", "gssencmode",
      "keepalives",       "keepalives_count",         "keepalives_idle",           "keepalives_interval",
      "options",          "ssl_max_protocol_version", "ssl_min_protocol_version",  "sslcrl",
      "sslsni",           "target_session_attrs",     "tcp_user_timeout"};
  return std::ranges::count(kNames, name) > 0;
}

/// Whether the option belongs to other clients, and TableAddress interprets it.
inline bool is_provider_option(std::string_view name) {
  return name == "ssl" || name == "client_encoding" || name == "schema";
}

/// Whether the option concerns the connection rather than the tables.
inline bool is_connection_option(std::string_view name) {
  return name.starts_with("ssl") || name == "channel_binding" || is_driver_option(name) || is_provider_option(name);
}

/// Endpoint::read_options(), which also accepts libpq's options, and ignores those that only tune other clients.
inline core::Result<void> read_own_options(drivers::Endpoint endpoint, const runtime::Describe& describe) {
  static constexpr std::string_view kIgnored[] = {"connection_limit", "pgbouncer", "pool_timeout", "sslnegotiation",
                                                  "supa"};
  std::erase_if(endpoint.options, [](const auto& option) {
    return is_driver_option(option.first) || is_provider_option(option.first) ||
           std::ranges::count(kIgnored, option.first) > 0;
  });
  return endpoint.read_options(describe);
}

}  // namespace flexi::connectors::postgres
