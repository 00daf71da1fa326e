// SPDX-License-Identifier: Apache-2.0
#include "apps/server/replicas.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "services/broker/broker_options.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Result;
using services::broker::Replica;

namespace {

/// HTTP's where there is one, else the first in the order of `peers.order`; null: there is none that has addresses of the service's own.
const std::string* endpoint_of(const std::vector<std::string>& endpoints, const std::vector<std::string>& order) {
  auto wanted = services::broker::vias_of(order);
  wanted.insert(wanted.begin(), core::Via::http);
  for (auto via : wanted)
    for (auto& endpoint : endpoints)
      if (const auto scheme = core::scheme_of(endpoint); scheme->via == via && !scheme->check) return &endpoint;
  return nullptr;
}

core::awaitable<void> end(std::shared_ptr<core::Client> client, core::StopOptions options) { co_await client->stop(options); }

}  // namespace

Replicas::Replicas(const Settings& settings, AllTransports& transports, Process& process)
    : settings_(settings), transports_(transports), scope_(process.shards.executor(0), "replicas", process.log), ending_(process.shards.executor(0), "departed replicas", process.log) {}

Result<void> Replicas::open(const RoleTraits& role) {
  for (auto& [service, endpoints] : settings_.peers.services) {
    auto* endpoint = role.runs(service) ? nullptr : endpoint_of(endpoints, settings_.peers.order);
    if (!endpoint) continue;
    const auto scheme = core::scheme_of(*endpoint).value();
    FLEXI_TRY(auto authority, runtime::net::parse_endpoint(*endpoint, scheme.name, scheme.port));
    auto& peer = peers_[service];
    peer.scheme = scheme.name;
    if (scheme.secure) peer.name = authority.host.substr(0, authority.host.find(','));
    const auto& options = settings_.http_client;
    peer.balancer = std::make_unique<runtime::net::Balancer>(
        scope_, runtime::net::BalancerOptions{.set_aside = options.set_aside, .resolve_interval = options.resolve_interval}, authority);
  }
  return core::ok();
}

services::broker::FindReplicas Replicas::of(std::string_view service) {
  const auto peer = peers_.find(service);
  if (peer == peers_.end()) return nullptr;
  return [this, found = &peer->second](core::CallContext context) { return find(found, std::move(context)); };
}

core::awaitable<Replicas::Found> Replicas::find(Peer* peer, core::CallContext context) {
  std::optional<Found> found;
  auto work = [](Replicas* self, Peer* from, core::CallContext limit, std::optional<Found>* out) -> core::awaitable<void> {
    out->emplace(co_await self->find_here(*from, std::move(limit)));
  };
  // The balancer belongs to one thread. The deadline holds there; a cancellation does not cross.
  auto there = work(this, peer, std::move(context), &found);
  co_await asio::co_spawn(scope_.executor(), std::move(there), asio::bind_cancellation_slot(asio::cancellation_slot(), asio::use_awaitable));
  co_return std::move(*found);
}

core::awaitable<Replicas::Found> Replicas::find_here(Peer& peer, core::CallContext context) {
  using namespace asio::experimental::awaitable_operators;
  // A name server that is slow leaves time to ask those that are known.
  asio::steady_timer timer(scope_.executor(), context.remaining() / 2);
  auto resolving = peer.balancer->refreshed();
  auto waiting = timer.async_wait(asio::as_tuple(asio::use_awaitable));
  (void)co_await (std::move(resolving) || std::move(waiting));
  auto known = peer.balancer->endpoints();
  if (known.empty()) co_return core::unavailable("the service can't be found");
  // A name may have addresses of both families where the service listens on one: on IPv4's, as in containers. Calls find out which
  // answer; here the others would be replicas that are missing for ever.
  const auto is_v6 = [](const Endpoint& endpoint) { return endpoint.address().is_v6(); };
  if (!std::all_of(known.begin(), known.end(), is_v6)) std::erase_if(known, is_v6);
  std::sort(known.begin(), known.end());  // name servers give them in any order
  let_go(peer, known);
  std::vector<Replica> found;
  for (auto& endpoint : known) {
    const auto address = runtime::net::to_authority(endpoint);
    auto& client = peer.clients[endpoint];
    if (!client) {
      auto connected = transports_.connect_replica(peer.scheme + "://" + address, peer.name);
      if (!connected) co_return connected.error();
      client = std::move(connected.value());
    }
    found.push_back({address, client});
  }
  co_return found;
}

/// Ends the clients of addresses that are not known any more, once nobody uses them.
void Replicas::let_go(Peer& peer, const std::vector<Endpoint>& known) {
  for (auto it = peer.clients.begin(); it != peer.clients.end();) {
    if (std::binary_search(known.begin(), known.end(), it->first)) {
      ++it;
      continue;
    }
    if (it->second) peer.left.push_back(std::move(it->second));
    it = peer.clients.erase(it);
  }
  const auto unused = std::stable_partition(peer.left.begin(), peer.left.end(), [](auto& client) { return client.use_count() > 1; });
  for (auto it = unused; it != peer.left.end(); ++it) ending_.spawn(end(std::move(*it), {}));
  peer.left.erase(unused, peer.left.end());
}

core::awaitable<void> Replicas::stop(const StopTime& time) {
  auto work = [](Replicas* self, core::StopOptions options) -> core::awaitable<void> {
    for (auto& [service, peer] : self->peers_) {
      self->let_go(peer, {});
      for (auto& client : std::exchange(peer.left, {})) self->ending_.spawn(end(client, options));
    }
    co_await self->ending_.join();
    self->scope_.cancel();
    co_await self->scope_.join();
  };
  co_await asio::co_spawn(scope_.executor(), work(this, time.left()), asio::use_awaitable);
}

}  // namespace flexi::apps
