// SPDX-License-Identifier: Apache-2.0
#include "apps/server/custom_actions.hpp"

#include <optional>

#include "apps/flows/endpoints.hpp"
#include "apps/server/outage_client.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

namespace policies = runtime::policies;
using core::Result;
using core::Via;
using services::broker::AnswerCache;
using services::broker::BrokerAction;
using services::broker::BrokerWay;

namespace {

/// The queue on the way to a consumer of the user's own, which answers nobody.
class OneWay final : public core::Handler {
 public:
  explicit OneWay(core::Handler& queue) : queue_(queue) {}
  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    if (request.ack == core::Ack::stored)
      return policies::refuse(core::invalid_argument("ack \"stored\" is not possible by amqp for " + request.action + ": its consumer sends no response, use accepted"));
    return queue_.handle(std::move(request), std::move(context));
  }

 private:
  core::Handler& queue_;
};

/// A service whose answers are kept for repeats, whether the broker or the listener calls it.
class CachedService final : public core::Client {
 public:
  CachedService(std::unique_ptr<core::Client> client, AnswerCache& answers) : client_(std::move(client)), answers_(answers) {}
  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    return answers_.call(*client_, std::move(request), std::move(context));
  }
  core::awaitable<void> stop(core::StopOptions options) override { return client_->stop(options); }

 private:
  const std::unique_ptr<core::Client> client_;
  AnswerCache& answers_;
};

/// The queue on the way to such a service, whose listener may be another process.
class CachedQueue final : public core::Handler {
 public:
  /// @param is_embedded the queue answers repeats of `accepted` itself, and counts them in the ledger
  CachedQueue(core::Handler& queue, AnswerCache& answers, bool is_embedded) : queue_(queue), answers_(answers), is_embedded_(is_embedded) {}
  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    if (is_embedded_ && request.ack == core::Ack::accepted) return queue_.handle(std::move(request), std::move(context));
    return answers_.publish(queue_, std::move(request), std::move(context));
  }

 private:
  core::Handler& queue_;
  AnswerCache& answers_;
  const bool is_embedded_;
};

}  // namespace

struct CustomServices::Service {
  std::string action;
  services::broker::RouteOptions route;
  std::vector<std::pair<Via, std::unique_ptr<core::Client>>> clients;
  bool own_consumer = false;                        ///< of the user's: our listener has nothing to do with it
  std::unique_ptr<policies::Fallback> one_by_one;  ///< for the listener, where there is more than one client
  mutable std::optional<OneWay> one_way, one_way_straight, one_way_waiting;
  mutable std::optional<CachedQueue> cached, cached_straight, cached_waiting;
  std::vector<const OutageClient*> watched;  ///< inside `clients`
};

CustomServices::CustomServices(AnswerCache& answers) : answers_(answers) {}
CustomServices::~CustomServices() = default;

Result<std::unique_ptr<CustomServices>> CustomServices::open(const services::broker::CustomActions& actions, const Connect& connect,
                                                             const Policy& policy, runtime::Metrics& metrics) {
  std::unique_ptr<CustomServices> all(new CustomServices(policy.answers));
  for (auto& [name, options] : actions) {
    if (options.url.empty()) continue;  // it has destinations: Deliveries
    auto service = std::make_unique<Service>();
    service->action = name;
    service->route = options.route;
    for (auto& target : options.targets()) {
      if (target.via == Via::amqp) {
        service->own_consumer = true;
        continue;
      }
      auto client = connect(target.endpoint);
      if (!client) return core::invalid_argument("actions." + name + ".url: " + client.error().message, client.error().detail);
      auto watched = std::make_unique<OutageClient>(std::move(client).value(), policy.counts_attempts || options.retry.attempts > 0);
      service->watched.push_back(watched.get());
      FLEXI_TRY(auto behind, shaped(std::move(watched), name, options.when, options.shape, metrics, policy.diagnostics));
      service->clients.emplace_back(target.via, std::make_unique<CachedService>(std::move(behind), policy.answers));
    }
    if (service->clients.size() > 1) {
      std::vector<policies::Way> ways;
      for (auto& [via, client] : service->clients) ways.push_back({std::string(core::to_string(via)), *client});
      service->one_by_one = std::make_unique<policies::Fallback>(std::move(ways), policy.circuit,
                                                                 options.route.may_repeat() ? policies::Idempotent::yes : policies::Idempotent::no);
    }
    all->services_.push_back(std::move(service));
  }
  return all;
}

std::vector<BrokerAction> CustomServices::broker_actions(const std::optional<BrokerWay>& queue) const {
  std::vector<BrokerAction> actions;
  for (auto& service : services_) {
    BrokerAction action{.name = service->action, .ways = {}, .options = service->route};
    for (auto& [via, client] : service->clients) action.ways.push_back({via, *client});
    if (queue && service->own_consumer) {
      auto* straight = queue->straight ? &service->one_way_straight.emplace(*queue->straight) : nullptr;
      auto* waiting = queue->waiting ? &service->one_way_waiting.emplace(*queue->waiting) : nullptr;
      action.ways.push_back({Via::amqp, service->one_way.emplace(queue->handler.get()), straight, waiting});
    } else if (queue) {
      const auto cached = [&](std::optional<CachedQueue>& slot, core::Handler* way) { return way ? &slot.emplace(*way, answers_, !queue->straight) : nullptr; };
      action.ways.push_back({.via = Via::amqp,
                             .handler = *cached(service->cached, &queue->handler.get()),
                             .straight = cached(service->cached_straight, queue->straight),
                             .waiting = cached(service->cached_waiting, queue->waiting)});
    }
    actions.push_back(std::move(action));
  }
  return actions;
}

core::Handler* CustomServices::service_of(std::string_view action) const {
  for (auto& service : services_) {
    if (service->action != action || service->own_consumer || service->clients.empty()) continue;
    return service->one_by_one ? static_cast<core::Handler*>(service->one_by_one.get()) : service->clients.front().second.get();
  }
  return nullptr;
}

std::string CustomServices::outages_json() const {
  runtime::JsonWriter json;
  json.begin_array();
  for (auto& service : services_) {
    std::string failure;
    for (auto* client : service->watched)
      if (failure.empty()) failure = client->failure();
    if (!failure.empty()) json.begin_object().field("action", service->action).field("because", failure).end_object();
  }
  return json.end_array().take();
}

core::awaitable<void> CustomServices::stop(const StopTime& time) {
  for (auto& service : services_)
    for (auto& [via, client] : service->clients) co_await client->stop(time.left());
}

}  // namespace flexi::apps
