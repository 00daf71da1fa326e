// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/net/tls.hpp"
#include "transports/driver_names.hpp"
#include "transports/ws/options.hpp"

namespace flexi::transports::ws {

/// Where brokers call services; anywhere else the broker answers, where there is one.
inline constexpr std::string_view kServicesPath = "/services";
inline const core::Via kVia =
    core::Via::add("ws", {{.name = "ws", .port = 80}, {.name = "wss", .port = 443, .secure = true}});

/// The broker answers every call, or the services where there is no broker. Listens on every shard. The handlers
/// outlive the server's stop().
/// @return unavailable with the address and the system's reason; invalid_argument where `options.listen` is no address
core::Result<std::unique_ptr<core::Server>> serve(WsServerOptions options, Ingress ingress,
                                                  std::shared_ptr<const runtime::net::Tls> tls = {});

/// A client of one peer, "ws://host:port" or "wss://host:port". The caller's deadline is kept whether or not the caller
/// cancels.
/// @return invalid_argument where the endpoint can't be understood
core::Result<std::unique_ptr<core::Client>> connect(WsClientOptions options, Process process, std::string endpoint,
                                                    runtime::net::Trust trust = {});

/// What the program has of this transport: its settings, and both of its ends.
struct WsSettings {
  WsServerOptions ws{};
  WsClientOptions ws_client{};

  static core::Via via() { return kVia; }
  inline static const runtime::net::Tls::Protocol kProtocol{};
  std::string& listen() { return ws.listen; }
  const std::string& listen() const { return ws.listen; }
  void describe(runtime::OptionVisitor& v) {
    v.group("ws", "The WebSocket server", ws);
    v.group("ws_client", "Calls to other services by WebSocket", ws_client);
  }
  runtime::Problems validate() const { return check_ends("ws", ws, ws_client); }
  core::Result<std::unique_ptr<core::Server>> serve(const Ingress& ingress,
                                                    std::shared_ptr<const runtime::net::Tls> tls) const {
    return ws::serve(ws, ingress, std::move(tls));
  }
  core::Result<std::unique_ptr<core::Client>> connect(Process process, std::string endpoint,
                                                      runtime::net::Trust trust) const {
    return ws::connect(ws_client, std::move(process), std::move(endpoint), std::move(trust));
  }
};

}  // namespace flexi::transports::ws
