// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "transports/grpc/grpc.hpp"
#include "transports/http/http.hpp"
#include "transports/nats/calls.hpp"
#include "transports/rpc/rpc.hpp"
#include "transports/ws/ws.hpp"

namespace flexi::apps {

/// Transports of the network, each with its settings and both of its ends.
template <class... Each>
struct TransportList : Each... {
  void each_transport(auto&& visit) { (visit(static_cast<Each&>(*this)), ...); }
  void each_transport(auto&& visit) const { (visit(static_cast<const Each&>(*this)), ...); }
};

/// The only list: a transport that is not here does not exist.
using NetworkTransports =
    TransportList<transports::http::HttpSettings,  //
                  transports::grpc::GrpcSettings,  //
                  transports::rpc::RpcSettings,    //
                  transports::ws::WsSettings,      //
                  transports::nats::NatsSettings>;

}  // namespace flexi::apps
