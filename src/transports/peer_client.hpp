// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>

#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/net/address.hpp"
#include "transports/driver_names.hpp"
#include "transports/peer_connection.hpp"

namespace flexi::transports {

/// One shard's part of a protocol: makes its connections, and says what can't be sent at all.
/// Lifetime/threads: the shard's thread; outlives its connections
class Connector {
 public:
  virtual ~Connector() = default;
  virtual std::shared_ptr<PeerConnection> connect(PeerConnection::Endpoint endpoint) = 0;
  virtual core::Result<void> check(const core::Request& request) const = 0;
};
/// Made by the first call. `shared` outlives it.
using MakeConnector = std::function<std::unique_ptr<Connector>(PeerShared& shared)>;

/// A client of one peer, with a connection for each of its addresses and each shard. Addresses that fail are set aside,
/// and a call goes to the next where it did no harm. The caller's deadline is kept whether or not the caller cancels.
/// @param name as others see the peer
std::unique_ptr<core::Client> make_peer_client(PeerClientOptions options, const Process& process,
                                               const runtime::net::Authority& peer, runtime::net::Trust trust,
                                               std::string name, MakeConnector make);

}  // namespace flexi::transports
