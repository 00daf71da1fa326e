// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/dial.hpp"
#include "transports/peer_client.hpp"
#include "transports/rpc/client_connection.hpp"
#include "transports/rpc/go/client_connection.hpp"
#include "transports/rpc/rpc.hpp"

namespace flexi::transports::rpc {

namespace {

/// What the peer speaks.
enum class Speaks { capnp, go };

/// What the shards of one client share.
struct Calling {
  const RpcClientOptions options;
  const std::string token, process_key;
  const Speaks speaks;
};

class RpcConnector final : public Connector {
 public:
  RpcConnector(PeerShared& peer, std::shared_ptr<const Calling> calling, const std::shared_ptr<KjLoop>& loop)
      : calling_(std::move(calling)), shared_{peer, calling_->options, {calling_->token, calling_->process_key}, loop, Answers(loop)} {}

  std::shared_ptr<PeerConnection> connect(PeerConnection::Endpoint endpoint) override {
    if (calling_->speaks == Speaks::go) return std::make_shared<go::GoConnection>(shared_, std::move(endpoint));
    return std::make_shared<ClientConnection>(shared_, std::move(endpoint));
  }
  core::Result<void> check(const core::Request& request) const override {
    const auto most = calling_->options.max_request_bytes;
    if (payload_bytes(request.payload) > static_cast<std::size_t>(most)) return core::invalid_argument("the payload must be at most " + std::to_string(most) + " bytes");
    return check_texts(request.payload);
  }

 private:
  const std::shared_ptr<const Calling> calling_;
  ClientShared shared_;
};

}  // namespace

core::Result<std::unique_ptr<core::Client>> connect(RpcClientOptions options, Process process, std::string endpoint, runtime::net::Trust trust) {
  const auto scheme = core::scheme_of(endpoint);
  if (!scheme || scheme->via != core::Via::rpc) return core::invalid_argument("an endpoint must be rpc://host:port or gorpc://host:port, not \"" + endpoint + "\"");
  FLEXI_TRY(auto authority, runtime::net::parse_endpoint(endpoint, scheme->name, scheme->port));
  FLEXI_TRY(trust, runtime::net::trust_in(authority, scheme->secure, std::move(trust)));
  auto name = std::string(scheme->name) + "://" + runtime::net::to_authority(authority);
  const auto speaks = scheme->name.starts_with("go") ? Speaks::go : Speaks::capnp;
  auto calling = std::make_shared<const Calling>(Calling{options, process.admin_token, process.process_key, speaks});
  auto make = [calling](PeerShared& shared) { return std::make_unique<RpcConnector>(shared, calling, KjLoop::here(shared.scope.executor(), shared.log)); };
  return make_peer_client(options, process, authority, std::move(trust), std::move(name), std::move(make));
}

}  // namespace flexi::transports::rpc
