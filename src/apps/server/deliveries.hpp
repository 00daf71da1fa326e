// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/flow_specs.hpp"
#include "apps/server/queueing.hpp"
#include "apps/server/stop_time.hpp"
#include "pipeline/status.hpp"

namespace flexi::apps {

/// Actions with `to` where RabbitMQ is their buffer: each destination has a queue, which the broker fills and a
/// listener empties.
/// Lifetime/threads: any thread; outlives the broker and the listener that use it; stop() before it is destroyed
class Deliveries {
 public:
  /// @param before shares the clients of unchanged destinations, so that each has one writer
  static core::Result<std::unique_ptr<Deliveries>> open(const services::broker::CustomActions& actions,
                                                        const ConnectDestination& connect, OwnServices& own_services,
                                                        Process& process, Queueing& queueing, const Deliveries* before);
  ~Deliveries();

  /// Takes callers' messages. Null: it is not one of these actions.
  core::Handler* publisher_of(std::string_view action) const;
  /// Takes the listener's messages. Null: it is not one of these destinations.
  core::Handler* destination_of(std::string_view label) const;
  /// Adds these destinations, or completes the rows that they have.
  void describe(std::vector<pipeline::DestinationStatus>& rows) const;

  /// Stops the clients that no later set shares.
  core::awaitable<void> stop(const StopTime& time);

 private:
  class Publisher;
  class Watched;
  struct Destination;
  Deliveries();

  std::map<std::string, std::unique_ptr<Publisher>, std::less<>> publishers_;
  std::vector<Destination> destinations_;
};

}  // namespace flexi::apps
