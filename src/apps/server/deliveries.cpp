// SPDX-License-Identifier: Apache-2.0
#include "apps/server/deliveries.hpp"

#include <atomic>
#include <chrono>
#include <mutex>

#include "drivers/endpoint/endpoint.hpp"
#include "runtime/policies/fallback.hpp"

namespace flexi::apps {

using core::Reply;
using core::Result;
using Clock = std::chrono::steady_clock;

namespace {
/// Its messages are tried again within this time. If there are none any more, nobody knows whether it is back.
constexpr std::chrono::hours kFailureHolds{1};
}  // namespace

/// The queue, as callers and sources see it: one message in, one for each destination.
class Deliveries::Entrance final : public core::Handler {
 public:
  Entrance(core::Handler& queue, PublishEach each, std::vector<std::string> names) : queue_(queue), each_(std::move(each)), names_(std::move(names)) {}

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    if (names_.size() == 1) {
      request.action = names_.front();
      return queue_.handle(std::move(request), std::move(context));
    }
    if (request.ack == core::Ack::stored)
      return runtime::policies::refuse(core::invalid_argument("ack \"stored\" is not possible for " + request.action +
                                                              ": it has several destinations, use accepted"));
    return each_(std::move(request), names_, std::move(context));
  }

 private:
  core::Handler& queue_;
  const PublishEach each_;
  const std::vector<std::string> names_;
};

/// A destination, which remembers how it went. Any thread.
class Deliveries::Watched final : public core::Client {
 public:
  struct State {
    std::atomic<std::uint64_t> delivered{0};
    std::mutex mutex;
    std::string failure;
    Clock::time_point failed_at{};
  };
  Watched(std::unique_ptr<core::Client> client, std::shared_ptr<State> state) : client_(std::move(client)), state_(std::move(state)) {}

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    auto result = co_await client_->handle(std::move(request), std::move(context));
    if (result) ++state_->delivered;
    // One that says what is wrong with a message takes others.
    const bool away = !result && result.error().kind == core::ErrorKind::unavailable;
    if (std::lock_guard lock(state_->mutex); away || !state_->failure.empty()) {
      state_->failure = away ? result.error().message : "";
      state_->failed_at = Clock::now();
    }
    co_return result;
  }
  core::awaitable<void> stop(core::StopOptions options) override { return client_->stop(options); }

 private:
  const std::unique_ptr<core::Client> client_;
  const std::shared_ptr<State> state_;
};

struct Deliveries::Destination {
  std::string name, written;  ///< `written`: all of the settings that it is made of
  std::string shown{};        ///< Endpoint::name
  std::shared_ptr<Watched::State> state{};
  std::shared_ptr<core::Client> client{};
  bool takes_many = false;  ///< at once: no service
};

struct Deliveries::Action {
  std::string name;
  services::broker::RouteOptions route;
  std::vector<Destination> destinations;
  std::unique_ptr<Entrance> entrance;  ///< null: nothing publishes here
};

Deliveries::~Deliveries() = default;

std::vector<std::string> Deliveries::names_of(const services::broker::CustomActions& actions) {
  std::vector<std::string> names;
  for (auto& [name, action] : actions)
    for (auto& url : action.to) names.push_back(delivery_name(name, url));
  return names;
}

Result<std::unique_ptr<Deliveries>> Deliveries::open(const services::broker::CustomActions& actions, const ConnectDestination& connect,
                                                     const drivers::wire::Process& process, core::Handler* queue, PublishEach each, const Deliveries* before) {
  std::unique_ptr<Deliveries> all(new Deliveries);
  for (auto& [name, options] : actions) {
    if (options.to.empty()) continue;
    auto& action = *all->actions_.emplace_back(std::make_unique<Action>());
    action.name = name;
    action.route = options.route;
    std::vector<std::string> names;
    const auto connect_it = [&connect, &options = options](const std::string& endpoint) { return connect(endpoint, options); };
    for (auto& url : options.to) {
      names.push_back(delivery_name(name, url));
      const auto written = url + "\n" + options.when + "\n" + options.shape + "\n" + options.secret_file + "\n" + (options.public_only ? "public" : "");
      if (const auto* standing = before ? before->find(names.back(), written) : nullptr) {
        action.destinations.push_back(*standing);
        continue;
      }
      auto client = open_destination(url, connect_it, process);
      if (!client) return core::invalid_argument("actions." + name + ".to: " + client.error().message, client.error().detail);
      auto state = std::make_shared<Watched::State>();
      auto watched = std::make_unique<Watched>(std::move(client).value(), state);
      FLEXI_TRY(auto behind, shaped(std::move(watched), name, options, process.metrics));
      const auto endpoint = drivers::Endpoint::parse(url).value();
      action.destinations.push_back({names.back(), written, endpoint.name, std::move(state), std::move(behind), is_foreign(endpoint)});
    }
    if (queue) action.entrance = std::make_unique<Entrance>(*queue, each, std::move(names));
  }
  return all;
}

std::vector<services::broker::BrokerAction> Deliveries::broker_actions() const {
  std::vector<services::broker::BrokerAction> actions;
  for (auto& action : actions_) {
    if (!action->entrance) continue;
    auto route = action->route;
    route.ack = "accepted";  // a destination may be down: who wants to wait for it says so
    actions.push_back({.name = action->name, .ways = {{core::Via::amqp, *action->entrance}}, .options = std::move(route)});
  }
  return actions;
}

core::Handler* Deliveries::queue_of(std::string_view name) const {
  for (auto& action : actions_)
    if (action->name == name) return action->entrance.get();
  return nullptr;
}

std::optional<Deliveries::Only> Deliveries::only_destination_of(std::string_view name) const {
  for (auto& action : actions_)
    if (action->name == name && action->destinations.size() == 1 && action->destinations.front().takes_many)
      return Only{action->destinations.front().name, *action->destinations.front().client};
  return std::nullopt;
}

core::Handler* Deliveries::destination_of(std::string_view name) const {
  for (auto& action : actions_)
    for (auto& destination : action->destinations)
      if (destination.name == name) return destination.client.get();
  return nullptr;
}

const Deliveries::Destination* Deliveries::find(std::string_view name, std::string_view written) const {
  for (auto& action : actions_)
    for (auto& destination : action->destinations)
      if (destination.name == name && destination.written == written) return &destination;
  return nullptr;
}

std::vector<Deliveries::Status> Deliveries::status() const {
  std::vector<Status> all;
  for (auto& action : actions_)
    for (auto& destination : action->destinations) {
      auto& state = *destination.state;
      std::lock_guard lock(state.mutex);
      all.push_back({action->name, destination.shown, state.delivered, Clock::now() < state.failed_at + kFailureHolds ? state.failure : ""});
    }
  return all;
}

core::awaitable<void> Deliveries::stop(const StopTime& time) {
  for (auto& action : actions_)
    for (auto& destination : action->destinations)
      if (destination.client.use_count() == 1) co_await destination.client->stop(time.left());
}

}  // namespace flexi::apps
