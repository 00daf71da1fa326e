// SPDX-License-Identifier: Apache-2.0
#include "apps/server/queueing.hpp"

#include <algorithm>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/adapters/queue_destination.hpp"
#include "apps/server/services.hpp"

namespace flexi::apps {

using core::Result;

namespace {

using Sights = std::map<std::string, services::broker::QueueSight>;

/// What waits in RabbitMQ, by action.
core::awaitable<Result<Sights>> sights_of(queues::rabbitmq::AmqpTransport* rabbitmq, core::CallContext context) {
  using Role = queues::rabbitmq::QueueDepth::Role;
  auto depths = co_await rabbitmq->depths(std::move(context));
  if (!depths) co_return depths.error();
  Sights all;
  for (auto& depth : depths.value()) {
    if (!depth.known) co_return core::unavailable("RabbitMQ's queue " + depth.queue + " has no leader: its backlog is unknown");
    auto& sight = all[depth.action];
    (depth.role == Role::dead ? sight.dead : sight.ready) += depth.messages;
    sight.consumers += depth.consumers;
  }
  co_return all;
}

/// Whether the action takes over what is queued under its former name. The journal does that for destinations.
bool has_former_queue(const services::broker::CustomActionOptions& action) {
  return !action.renamed_from.empty() && !action.url.empty() && !action.has_own_consumer();
}

/// What the embedded queue does with actions that have attempts of their own.
std::map<std::string, queues::embedded::QueueOptions, std::less<>> attempts_of(const services::broker::CustomActions& actions, const queues::embedded::QueueOptions& all) {
  std::map<std::string, queues::embedded::QueueOptions, std::less<>> own;
  for (auto& [name, action] : actions) {
    const auto& retry = action.retry;
    auto options = all;
    if (retry.attempts > 0) options.max_attempts = retry.attempts;
    if (retry.first.count() > 0) options.retry_delay = retry.first, options.max_retry_delay = std::max(options.max_retry_delay, retry.first);
    if (retry.longest.count() > 0) options.max_retry_delay = retry.longest, options.retry_delay = std::min(options.retry_delay, retry.longest);
    if (retry.attempts > 0 || retry.first.count() > 0 || retry.longest.count() > 0) own.emplace(name, options);
    if (has_former_queue(action)) own.emplace(action.renamed_from, options);
  }
  return own;
}

services::broker::PublishedOptions published_options(const drivers::amqp::AmqpOptions& amqp, std::vector<std::string> actions) {
  // A consumer works off its messages one after the other, so many at once. One that has frozen is found out by its heartbeat.
  const auto rounds = (amqp.prefetch + amqp.concurrency - 1) / amqp.concurrency;
  const auto hold = rounds * amqp.attempt_timeout + 2 * amqp.heartbeat + std::chrono::seconds(2);
  return {.actions = std::move(actions), .hold = hold, .prefetch = amqp.prefetch, .letters = static_cast<unsigned>(amqp.browse_messages)};
}

/// The labels of the destinations that are connectors rather than webhooks or services.
std::vector<std::string> ordered_labels(const services::broker::CustomActions& actions) {
  std::vector<std::string> ordered;
  const auto labels = delivery_labels(actions);
  auto label = labels.begin();
  for (auto& [name, action] : actions)
    for (auto& to : action.to) {
      if (const auto endpoint = drivers::Endpoint::parse(to.url); endpoint && connector_of(endpoint.value()) && connector_of(endpoint.value())->destination) ordered.push_back(*label);
      ++label;
    }
  return ordered;
}

/// The names under which messages of custom actions are queued.
std::vector<std::string> queued_names(const services::broker::CustomActions& actions) {
  auto names = delivery_labels(actions);
  for (auto& [name, action] : actions)
    if (!action.url.empty()) names.push_back(name);
  return names;
}

}  // namespace

Result<void> Queueing::open(const Settings& settings, const RoleTraits& role, Storage& storage, Process& process, std::string admin_token,
                            std::vector<std::string> asked) {
  storage_ = &storage;
  embedded_ = settings.queue;
  configured_.report_to(core::Diagnostics(process.diagnostics));
  try_again_as(settings.actions);
  if (storage.queue) {
    letters_ = storage.queue.get();
    FLEXI_TRY(publisher_, storage.queue->connect(""));
    return core::ok();
  }
  if (!settings.has_rabbitmq() || !(role.broker || role.listener)) return core::ok();
  auto options = settings.amqp;
  auto tls = settings.tls_called(core::Via::amqp);
  options.tls_certificate_file = std::move(tls.certificate_file), options.tls_key_file = std::move(tls.key_file);
  options.tls_ca_file = std::move(tls.ca_file), options.tls_verify = tls.verify;
  options.actions = added_actions();
  for (auto& [name, action] : settings.actions) {
    if (!action.url.empty()) options.actions.push_back(name);
    if (auto& retry = action.retry; retry.attempts > 0 || retry.first.count() > 0 || retry.longest.count() > 0) options.retries[name] = {retry.attempts, retry.first, retry.longest};
    if (action.has_own_consumer()) options.consumed_elsewhere.push_back(name);
    if (!has_former_queue(action)) continue;
    options.actions.push_back(action.renamed_from);
    if (options.retries.contains(name)) options.retries[action.renamed_from] = options.retries.at(name);
  }
  for (auto& name : delivery_labels(settings.actions)) options.actions.push_back(std::move(name));
  queues_ = options.actions;
  ordered_ = options.ordered = ordered_labels(settings.actions);
  FLEXI_TRY(rabbitmq_, queues::rabbitmq::make_transport(std::move(options), {process.metrics, process.readiness, process.log, process.shards, std::move(admin_token)}));
  letters_ = rabbitmq_.get();
  if (!role.broker) return core::ok();
  FLEXI_TRY(publisher_, rabbitmq_->connect());
  auto sights = [rabbitmq = rabbitmq_.get()](core::CallContext context) { return sights_of(rabbitmq, std::move(context)); };
  published_.emplace(published_options(settings.amqp, std::move(asked)),
                     services::broker::PublishedPorts{.publisher = *publisher_,
                                                      .store = *storage.published,
                                                      .letters = *rabbitmq_,
                                                      .sights = std::move(sights),
                                                      .executor = process.shards.executor(0),
                                                      .log = process.log,
                                                      .metrics = process.metrics});
  published_letters_.emplace(*rabbitmq_, *published_);
  auto spool = settings.spool;
  if (spool.directory.empty()) spool.directory = settings.data_dir + "/spool";
  spool_ = queues::spool::Spool::open({process.shards, process.log, process.metrics}, spool, *published_);
  delayed_ = std::make_unique<DelayedMessages>(*storage.delays, *spool_);
  letters_ = &joined_.emplace(std::vector<std::reference_wrapper<core::DeadLetters>>{*published_letters_, *spool_, *storage.delays});
  return core::ok();
}

std::optional<services::broker::BrokerWay> Queueing::way() {
  if (spool_) return services::broker::BrokerWay{core::Via::amqp, *delayed_, &spool_->straight(), &spool_->waiting()};
  if (publisher_) return services::broker::BrokerWay{core::Via::amqp, *publisher_};
  return std::nullopt;
}

core::awaitable<Result<core::Reply>> Queueing::publish_each(core::Request request, std::vector<std::string> actions, core::CallContext context) {
  Result<core::Reply> reply = core::unavailable("there is no queue here");
  const auto queue = way();
  for (auto& action : actions) {
    if (!queue) break;
    auto copy = request;
    copy.action = std::move(action);
    reply = co_await queue->handler.get().handle(std::move(copy), context);
    if (!reply) break;
  }
  co_return reply;
}

std::unique_ptr<core::Destination> Queueing::destination(std::string label, boost::asio::any_io_executor executor) {
  if (spool_) return make_queue_destination(spool_->straight(), std::move(label), std::move(executor), &spool_->waiting());
  return publisher_ ? make_queue_destination(*publisher_, std::move(label), std::move(executor)) : nullptr;
}

std::string Queueing::missing_queue(const services::broker::CustomActions& actions) const {
  if (!rabbitmq_) return {};
  const auto ordered = ordered_labels(actions);
  for (auto& name : queued_names(actions))
    if (std::ranges::count(queues_, name) == 0 || std::ranges::count(ordered, name) != std::ranges::count(ordered_, name)) return name.substr(0, name.find('@'));
  return {};
}

void Queueing::try_again_as(const services::broker::CustomActions& actions) {
  ConfiguredActions::Names names;
  for (const auto& name : queued_names(actions)) names.emplace(name, name);
  for (const auto& name : added_actions()) names.emplace(name, name);
  for (const auto& [name, action] : actions)
    if (has_former_queue(action)) names.emplace(action.renamed_from, name);
  configured_.replace(std::move(names));
  if (storage_->queue) storage_->queue->try_again_as(attempts_of(actions, embedded_));
}

std::vector<core::ReceiptSource*> Queueing::receipts() {
  std::vector<core::ReceiptSource*> all;
  if (delayed_) all.push_back(delayed_.get());
  if (spool_) all.push_back(spool_.get());
  if (storage_->queue) all.push_back(storage_->queue.get());
  return all;
}

Result<void> Queueing::consume(core::Handler& listener) {
  configured_.forward_to(listener);
  if (storage_->queue) {
    FLEXI_TRY(consumer_, storage_->queue->serve(configured_));
  } else if (rabbitmq_) {
    FLEXI_TRY(consumer_, rabbitmq_->serve(configured_));
  }
  return core::ok();
}

Result<void> Queueing::take_requests(core::Handler& broker) {
  if (rabbitmq_) {
    FLEXI_TRY(requests_, rabbitmq_->serve_requests(broker));
  }
  return core::ok();
}

core::awaitable<void> Queueing::stop_requests(core::StopOptions grace) {
  if (requests_) co_await requests_->stop(grace);
}

core::awaitable<void> Queueing::stop(const StopTime& time) {
  if (consumer_) co_await consumer_->stop(time.left());
  if (delayed_) co_await delayed_->stop(time.left());
  if (spool_) co_await spool_->stop(time.left());
  if (publisher_) co_await publisher_->stop(time.left());
  if (published_) co_await published_->stop();  // it notes what the spool still handed over
  if (rabbitmq_) co_await rabbitmq_->stop();
}

}  // namespace flexi::apps
