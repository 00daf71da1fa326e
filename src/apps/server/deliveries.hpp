// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/server/endpoints.hpp"
#include "apps/server/stop_time.hpp"
#include "services/broker/make_broker.hpp"

namespace flexi::apps {

/// Puts a message into the queue once for each of `actions`: all of them are accepted, or none is.
using PublishEach =
    std::function<core::awaitable<core::Result<core::Reply>>(core::Request request, std::vector<std::string> actions, core::CallContext context)>;

/// Makes the client of a service that is an entry of an action's `to`: AllTransports::connect_destination.
using ConnectDestination =
    std::function<core::Result<std::unique_ptr<core::Client>>(const std::string& endpoint, const services::broker::CustomActionOptions& action)>;

/// The destinations of actions with `to`. In the queue each has messages of its own, with its own attempts and dead letters: one that is
/// down holds up no other.
/// Lifetime/threads: any thread; outlives the broker, the listener and the sources that it is given to; stop() before it is destroyed
class Deliveries {
 public:
  /// What those messages are called, for all actions: the queues that RabbitMQ needs.
  static std::vector<std::string> names_of(const services::broker::CustomActions& actions);
  /// @param queue    where a caller's message goes that waits to be stored
  /// @param each     null: this process publishes nothing
  /// @param before   gives the clients of destinations that stand there as now: each has one writer
  static core::Result<std::unique_ptr<Deliveries>> open(const services::broker::CustomActions& actions, const ConnectDestination& connect,
                                                        const drivers::wire::Process& process, core::Handler* queue, PublishEach each,
                                                        const Deliveries* before = nullptr);
  ~Deliveries();

  std::vector<services::broker::BrokerAction> broker_actions() const;
  /// Takes an action's messages; null: it has no `to`, or nothing publishes here.
  core::Handler* queue_of(std::string_view action) const;
  /// The destination of an action that has no other, and whose messages may come many at once; null: there is none.
  struct Only {
    std::string name;  ///< of its messages in the queue
    core::Handler& destination;
  };
  std::optional<Only> only_destination_of(std::string_view action) const;
  /// Where the listener takes a message; null: it is for none of these.
  core::Handler* destination_of(std::string_view name) const;
  struct Status {
    std::string action, destination;
    std::uint64_t delivered = 0;
    std::string failure{};  ///< why it takes nothing; empty: it does, as far as is known
  };
  /// Of each destination, since it stands there.
  std::vector<Status> status() const;
  /// Ends the clients that no other has.
  core::awaitable<void> stop(const StopTime& time);

 private:
  class Entrance;
  class Watched;
  struct Action;
  Deliveries() = default;
  struct Destination;
  const Destination* find(std::string_view name, std::string_view written) const;
  std::vector<std::unique_ptr<Action>> actions_;
};

}  // namespace flexi::apps
