// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "apps/server/all_transports.hpp"
#include "apps/server/stop_time.hpp"
#include "apps/server/ways.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/net/balancer.hpp"
#include "services/broker/replica.hpp"

namespace flexi::apps {

/// Every address that a service elsewhere has now, with a client of each by itself: for what all replicas must be asked, where
/// calls go to any. Names are looked up as for calls, every few seconds.
/// Lifetime/threads: opened before it is asked; stop() once nobody asks any more, and before it is destroyed
class Replicas {
 public:
  Replicas(const Settings& settings, AllTransports& transports, Process& process);

  /// For the services that don't run here.
  core::Result<void> open(const RoleTraits& role);
  /// Null where the service runs here, or nothing leads to it. Its calls come from any thread that runs an io_context.
  services::broker::FindReplicas of(std::string_view service);
  core::awaitable<void> stop(const StopTime& time);

 private:
  using Endpoint = boost::asio::ip::tcp::endpoint;
  using Found = core::Result<std::vector<services::broker::Replica>>;
  struct Peer {
    std::string scheme;
    std::string name;  ///< the service's, in the certificate that all replicas have; empty: it has none
    std::unique_ptr<runtime::net::Balancer> balancer;
    std::map<Endpoint, std::shared_ptr<core::Client>> clients;
    std::vector<std::shared_ptr<core::Client>> left;  ///< whose address has gone while somebody still used them
  };
  core::awaitable<Found> find(Peer* peer, core::CallContext context);
  core::awaitable<Found> find_here(Peer& peer, core::CallContext context);
  void let_go(Peer& peer, const std::vector<Endpoint>& known);

  const Settings& settings_;
  AllTransports& transports_;
  std::map<std::string_view, Peer> peers_;  ///< by service; used on the scope's thread
  runtime::TaskScope scope_, ending_;       ///< looks names up; stops clients
};

}  // namespace flexi::apps
