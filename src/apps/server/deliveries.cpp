// SPDX-License-Identifier: Apache-2.0
#include "apps/server/deliveries.hpp"

#include <algorithm>
#include <chrono>
#include <mutex>

#include "apps/flows/adapters/webhook_client.hpp"
#include "apps/flows/mirrors/mirror_steps.hpp"
#include "core/diagnostics.hpp"
#include "core/hops.hpp"
#include "runtime/policies/fallback.hpp"

namespace flexi::apps {

using core::Reply;
using core::Result;

namespace {

/// Marks a message whose `webhook-id` has its action as a prefix. One that an earlier release accepted lacks it, and
/// keeps the id that its receiver may already have seen. Hops are the only mark that passes through the spool, RabbitMQ
/// and its dead letters.
constexpr std::string_view kFlowHop = "flow";

bool has_flow_hop(const core::CallContext& context) {
  return std::ranges::any_of(core::read_hops(context.hops), [](const core::Hop& hop) { return hop.at == kFlowHop; });
}

}  // namespace

class Deliveries::Publisher final : public core::Handler {
 public:
  Publisher(Queueing& queueing, std::vector<std::string> labels) : queueing_(queueing), labels_(std::move(labels)) {}

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    if (request.ack == core::Ack::stored && labels_.size() > 1)
      return runtime::policies::refuse(core::invalid_argument("ack \"stored\" is not possible for " + request.action +
                                                              ": it has several destinations, use accepted"));
    context.add_hop(kFlowHop);
    return queueing_.publish_each(std::move(request), labels_, std::move(context));
  }

 private:
  Queueing& queueing_;
  const std::vector<std::string> labels_;
};

/// Records the results of a destination's client.
class Deliveries::Watched final : public core::Client {
 public:
  Watched(std::unique_ptr<core::Client> client, std::string action)
      : client_(std::move(client)), action_(std::move(action)) {}

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext context) override {
    if (request.id_from_caller && has_flow_hop(context)) request.id_scope = action_;
    auto result = co_await client_->handle(std::move(request), std::move(context));
    const int status = result ? 0 : result.error().status;
    // RabbitMQ's retry queues count attempts, so what is an outage of the whole webhook must be no attempt.
    if (status == 401 || status == 403 || status == 410 || status == 502) {
      result.error().kind = core::ErrorKind::unavailable;
      result.error().declined = true;
    }
    const bool is_failing =
        !result && (core::is_transient(result.error().kind) || result.error().kind == core::ErrorKind::internal ||
                    status == 404 || status == 405);
    std::lock_guard lock(mutex_);
    delivered_ += result.has_value();
    failure_ = is_failing ? result.error().message : "";
    if (!failure_.empty()) failed_at_ = std::chrono::steady_clock::now();
    co_return result;
  }
  core::awaitable<void> stop(core::StopOptions options) override { return client_->stop(options); }

  void describe(pipeline::DestinationStatus& row) const {
    // Waiting messages are retried within this time. Without any, an old failure says nothing about the present.
    constexpr std::chrono::hours kFailureHolds{1};
    std::lock_guard lock(mutex_);
    row.delivered = delivered_;
    if (!failure_.empty() && std::chrono::steady_clock::now() < failed_at_ + kFailureHolds) row.failure = failure_;
  }

 private:
  const std::unique_ptr<core::Client> client_;
  const std::string action_;
  mutable std::mutex mutex_;
  std::uint64_t delivered_ = 0;
  std::string failure_;
  std::chrono::steady_clock::time_point failed_at_{};
};

struct Deliveries::Destination {
  std::string action;
  core::EndpointIdentity identity;
  std::string settings;  ///< all that its client depends on
  std::shared_ptr<core::Client> client{};
  const Watched* watched = nullptr;  ///< inside `client`
};

Deliveries::Deliveries() = default;
Deliveries::~Deliveries() = default;

Result<std::unique_ptr<Deliveries>> Deliveries::open(const services::broker::CustomActions& actions,
                                                     const ConnectDestination& connect, OwnServices& own_services,
                                                     Process& process, Queueing& queueing, const Deliveries* before) {
  std::unique_ptr<Deliveries> all(new Deliveries);
  for (const auto& [name, action] : actions) {
    std::vector<std::string> labels;
    for (const auto& identity : identities_of(name, action.to, Buffer::rabbitmq)) {
      const auto& entry = action.to[labels.size()];
      const auto& url = entry.url;
      FLEXI_TRY(const auto options, services::broker::DestinationOptions::of(entry, action));
      const auto connect_service = [&connect, &options](const std::string& endpoint) {
        return connect(endpoint, options);
      };
      labels.push_back(identity.label);
      const auto settings = options.when + "\n" + options.shape + "\n" + connection_key(entry, options);
      auto& destination = all->destinations_.emplace_back(Destination{name, identity, settings});
      for (const auto& former : before ? std::span(before->destinations_) : std::span<const Destination>())
        if (former.identity == identity && former.settings == settings) destination = former;
      if (destination.client) continue;

      const core::Diagnostics diagnostics(process.diagnostics);
      auto client = open_destination(url, name, connect_service, process.log, diagnostics, &own_services);
      if (!client)
        return core::invalid_argument("actions." + name + ".to: " + client.error().message, client.error().detail);
      auto watched = std::make_unique<Watched>(std::move(client).value(), name);
      destination.watched = watched.get();
      const auto mirror = MirrorSteps(actions, name, diagnostics.for_action(name)).policy_of(entry);
      const auto* policy = mirror ? &*mirror : nullptr;
      FLEXI_TRY(destination.client,
                shaped(std::move(watched), name, options.when, options.shape, process.metrics, diagnostics, policy));
    }
    if (!labels.empty()) all->publishers_[name] = std::make_unique<Publisher>(queueing, std::move(labels));
  }
  return all;
}

core::Handler* Deliveries::publisher_of(std::string_view action) const {
  const auto found = publishers_.find(action);
  return found == publishers_.end() ? nullptr : found->second.get();
}

core::Handler* Deliveries::destination_of(std::string_view label) const {
  for (const auto& destination : destinations_)
    if (destination.identity.label == label) return destination.client.get();
  return nullptr;
}

void Deliveries::describe(std::vector<pipeline::DestinationStatus>& rows) const {
  for (const auto& destination : destinations_) {
    const auto& identity = destination.identity;
    auto row = std::find_if(rows.begin(), rows.end(), [&identity](auto& known) {
      return known.label == identity.label && !known.parked;
    });
    if (row == rows.end()) row = rows.insert(row, {destination.action, identity.display, identity.label});
    destination.watched->describe(*row);
  }
}

core::awaitable<void> Deliveries::stop(const StopTime& time) {
  for (const auto& destination : destinations_)
    if (destination.client.use_count() == 1) co_await destination.client->stop(time.left());
}

}  // namespace flexi::apps
