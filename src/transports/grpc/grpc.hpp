// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/net/tls.hpp"
#include "transports/driver_names.hpp"
#include "transports/grpc/options.hpp"

namespace flexi::transports::grpc {

/// What both ends speak under TLS. Source: RFC 9113 section 3.2
inline const runtime::net::Tls::Protocol kHttp2{.name = "h2", .required = true};

/// The broker is flexiconnect.v1.Broker, the services are logs.LogService and those of flexiconnect.v1: where there are none, these are UNIMPLEMENTED.
/// Listens on every shard. The handlers outlive the server's stop().
/// @param tls a server's, that speaks kHttp2; none: that of the options, where they name a certificate, else plain text
/// @return unavailable with the address and the system's reason; invalid_argument where `options.listen` is no address or
///         a certificate can't be read
core::Result<std::unique_ptr<core::Server>> serve(GrpcServerOptions options, Ingress ingress, std::shared_ptr<const runtime::net::Tls> tls = nullptr);

/// A client of one peer, "grpc://host:port" or, over TLS, "grpcs://host:port". The caller's deadline is kept whether or not
/// the caller cancels.
/// @param trust without a Tls, that of the options
/// @return invalid_argument where the endpoint can't be understood or a certificate can't be read
core::Result<std::unique_ptr<core::Client>> connect(GrpcClientOptions options, Process process, std::string endpoint, runtime::net::Trust trust = {});

/// What the program has of this transport: its settings, and both of its ends.
struct GrpcSettings {
  GrpcServerOptions grpc{};
  GrpcClientOptions grpc_client{};

  static core::Via via() { return core::Via::grpc; }
  inline static const runtime::net::Tls::Protocol kProtocol = kHttp2;
  std::string& listen() { return grpc.listen; }
  const std::string& listen() const { return grpc.listen; }
  void describe(runtime::OptionVisitor& v) {
    v.group("grpc", "The gRPC server", grpc);
    v.group("grpc_client", "Calls to other services by gRPC", grpc_client);
  }
  runtime::Problems validate() const { return check_ends("grpc", grpc, grpc_client); }
  core::Result<std::unique_ptr<core::Server>> serve(const Ingress& ingress, std::shared_ptr<const runtime::net::Tls> tls) const { return grpc::serve(grpc, ingress, std::move(tls)); }
  core::Result<std::unique_ptr<core::Client>> connect(Process process, std::string endpoint, runtime::net::Trust trust) const {
    return grpc::connect(grpc_client, std::move(process), std::move(endpoint), std::move(trust));
  }
};

}  // namespace flexi::transports::grpc
