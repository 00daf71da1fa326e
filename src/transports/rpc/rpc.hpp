// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/net/tls.hpp"
#include "transports/driver_names.hpp"
#include "transports/rpc/options.hpp"

namespace flexi::transports::rpc {

/// One more object that a server exports, with the methods of schema's Actions.
struct Export {
  std::string name;
  core::Handler& handler;
};

/// The broker is exported as Broker, the services as Logger, Authentication, Mail and Actions.
/// Listens on every shard. The handlers outlive the server's stop().
/// @param tls a server's: serves rpcs:// instead of rpc://
/// @return unavailable with the address and the system's reason; invalid_argument where `options.listen` is no address;
///         conflict where two objects would be exported under one name
core::Result<std::unique_ptr<core::Server>> serve(RpcServerOptions options, Ingress ingress, std::shared_ptr<const runtime::net::Tls> tls = nullptr,
                                                    std::vector<Export> exports = {});

/// A client of one peer: "rpc://host:port" speaks Cap'n Proto, "gorpc://host:port" Go's net/rpc; rpcs:// and gorpcs:// do so over TLS. The caller's
/// deadline is kept whether or not the caller cancels.
/// @param trust with a Tls for these
/// @return invalid_argument where the endpoint can't be understood
core::Result<std::unique_ptr<core::Client>> connect(RpcClientOptions options, Process process, std::string endpoint, runtime::net::Trust trust = {});

/// What the program has of this transport: its settings, and both of its ends.
struct RpcSettings {
  RpcServerOptions rpc{};
  RpcClientOptions rpc_client{};

  static core::Via via() { return core::Via::rpc; }
  inline static const runtime::net::Tls::Protocol kProtocol{};
  std::string& listen() { return rpc.listen; }
  const std::string& listen() const { return rpc.listen; }
  void describe(runtime::OptionVisitor& v) {
    v.group("rpc", "The RPC server", rpc);
    v.group("rpc_client", "Calls to other services by RPC", rpc_client);
  }
  runtime::Problems validate() const { return check_ends("rpc", rpc, rpc_client); }
  core::Result<std::unique_ptr<core::Server>> serve(const Ingress& ingress, std::shared_ptr<const runtime::net::Tls> tls) const { return rpc::serve(rpc, ingress, std::move(tls)); }
  core::Result<std::unique_ptr<core::Client>> connect(Process process, std::string endpoint, runtime::net::Trust trust) const {
    return rpc::connect(rpc_client, std::move(process), std::move(endpoint), std::move(trust));
  }
};

}  // namespace flexi::transports::rpc
