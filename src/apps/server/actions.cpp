// SPDX-License-Identifier: Apache-2.0
#include "apps/server/actions.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "apps/config/access_settings.hpp"
#include "apps/flows/admin/flow_health.hpp"
#include "apps/flows/admin/job_status.hpp"
#include "apps/server/deferred_mails.hpp"
#include "apps/server/outage_client.hpp"
#include "core/diagnostics.hpp"
#include "runtime/config/config.hpp"
#include "runtime/config/units.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Result;
using services::broker::CustomActions;

namespace {

/// No request outlives the longest of the settings that bound one.
std::chrono::milliseconds longest_request(const Settings& settings) {
  auto copy = settings;
  std::chrono::milliseconds longest{0};
  for (auto& setting : runtime::list_settings([&copy](runtime::OptionVisitor& v) { copy.describe(v); })) {
    const std::string_view key = setting.key;
    const bool bounds = key.ends_with(".max_timeout") || key.ends_with(".max_request_timeout") ||
                        key.ends_with(".attempt_timeout") || key.ends_with(".max_wait");
    if (const auto time = bounds ? runtime::parse_duration(setting.value) : std::nullopt)
      longest = std::max(longest, *time);
  }
  return longest + std::chrono::seconds(10);
}

queues::embedded::EmbeddedQueue::Status gauges_of(const pipeline::Status& status) {
  queues::embedded::EmbeddedQueue::Status sum;
  for (const auto& destination : status.destinations) {
    sum.depth += destination.counts.pending + destination.counts.delayed;
    sum.dead_letters += destination.counts.dead;
    const auto age = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now() - destination.oldest);
    if (destination.oldest != core::Timestamp{}) sum.oldest_age = std::max(sum.oldest_age, std::optional(age));
  }
  return sum;
}

bool limits_attempts(const queues::embedded::QueueOptions& queue) {
  return queue.max_attempts != queues::embedded::QueueOptions().max_attempts;
}

/// Makes the services in `to` wait out an outage like those of `url`, and `mail:` a deferral.
/// The journal has its own rule for webhooks.
ConnectDestination waiting_for_outages(ConnectDestination connect, Buffer buffer) {
  return [connect = std::move(connect),
          buffer](const std::string& url, const services::broker::DestinationOptions& options) {
    auto client = connect(url, options);
    const auto endpoint = drivers::Endpoint::parse(url);
    if (!client || !endpoint) return client;
    if (endpoint.value().scheme == "mail" && options.retry.attempts == 0)
      client.value() = std::make_unique<DeferredMails>(std::move(client.value()));
    if (is_own_service(url) || (buffer == Buffer::journal && endpoint.value().scheme.starts_with("http")))
      return client;
    client.value() = std::make_unique<OutageClient>(std::move(client.value()), options.retry.attempts > 0);
    return client;
  };
}

}  // namespace

Actions::Actions(Process& process)
    : process_(process), scope_(process.shards.executor(0), "actions", process.log), tick_(process.shards.executor(0)) {
}

Actions::~Actions() = default;

Result<void> Actions::open(const Settings& settings, Connect connect, Queueing& queueing, Storage& storage) {
  settings_ = &settings;
  connect_ = std::move(connect);
  queueing_ = &queueing;
  circuit_ = settings.broker.circuit;
  longest_request_ = longest_request(settings);
  embedded_queue_ = storage.queue.get();
  if (settings.flows_use_rabbitmq()) buffer_ = Buffer::rabbitmq;
  answers_.emplace(services::broker::AnswerCache::Limits{
      .keep = settings.broker.keep_answers,
      .max_bytes = static_cast<std::size_t>(settings.broker.max_kept_answer_bytes)});
  counts_attempts_ =
      limits_attempts(settings.queue) ||
      (settings.has_rabbitmq() && settings.amqp.max_attempts != drivers::amqp::AmqpOptions().max_attempts);
  if (!counts_attempts_) connect_.destination = waiting_for_outages(std::move(connect_.destination), buffer_);
  FLEXI_TRY(set_, make(settings.actions, nullptr));
  now_ = set_.get();
  return storage.journal ? open_flows(settings, storage) : core::ok();
}

Result<void> Actions::open_flows(const Settings& settings, Storage& storage) {
  FlowSpecs::Ports ports{"flexiconnect", connect_.destination,
                         [this](const std::string& action) { return service_of(action); }};
  if (queueing_->rabbitmq())
    ports.queue = [this](const std::string& label) {
      return queueing_->destination(label, process_.shards.executor(0));
    };
  ports.services = connect_.own_services;
  auto* shared = storage.shared_journal.get();
  FLEXI_TRY(flows_, Flows::open(shared ? *shared : *storage.journal, settings, std::move(ports), process_, shared));

  flow_service_.emplace(flows_->pipeline(), monitor_, buffer_, [this] { return options(); });
  const std::vector<std::reference_wrapper<core::DeadLetters>> places{*queueing_->dead_letters(), *flow_service_};
  if (embedded_queue_) {
    letters_.emplace(places, services::listener::JoinedDeadLetters::Order::newest_first);
    embedded_queue_->include_in_gauges([this] { return gauges_of(flows_->pipeline().status()); });
  } else {
    letters_.emplace(places);
  }
  FLEXI_TRY(auto specs, flows_->specs_of(settings.actions));
  FLEXI_TRY(flows_->pipeline().configure(std::move(specs)));
  report_readiness();
  return core::ok();
}

void Actions::report_readiness() {
  if (!flows_ || !flows_->pipeline().is_shared()) return;
  const auto outage = flows_->pipeline().status().outage;
  outage.empty() ? process_.readiness.set_ready("journal") : process_.readiness.set_unready("journal", outage);
}

void Actions::start() {
  monitor_.sample();  // before the sources add to the counts
  if (flows_) flows_->pipeline().start_sources();
  asio::post(scope_.executor(), [this] { scope_.spawn(sample_flows()); });
}

core::awaitable<void> Actions::sample_flows() {
  for (bool lacked_threads = false; !stopping_;) {
    sample_tick_.expires_after(FlowMonitor::kInterval);
    boost::system::error_code ignored;
    co_await sample_tick_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    monitor_.sample();
    report_readiness();
    const bool lacks_threads = flows_ && flows_->lacks_threads();
    if (!std::exchange(lacked_threads, lacks_threads) && lacks_threads)
      process_.log.error(pipeline::kThreadLimitMessage, {});
  }
}

pipeline::Status Actions::status() const {
  auto status = flows_ ? flows_->pipeline().status() : pipeline::Status();
  if (buffer_ == Buffer::rabbitmq || !flows_) now().deliveries->describe(status.destinations);
  if (flows_) describe_jobs(status, now().options, std::chrono::system_clock::now());
  if (settings_) assess_health(status, settings_->alerts.waiting);
  return status;
}

Result<std::unique_ptr<Actions::Set>> Actions::make(CustomActions options, const Set* before) {
  auto set = std::make_unique<Set>();
  set->options = std::move(options);
  set->policy = policy_of(*settings_, set->options);
  set->open = open_to_other_machines(*settings_, set->options);
  FLEXI_TRY(set->services,
            CustomServices::open(set->options, connect_.service,
                                 {.circuit = circuit_,
                                  .answers = *answers_,
                                  .counts_attempts = counts_attempts_,
                                  .diagnostics = core::Diagnostics(process_.diagnostics)},
                                 process_.metrics));
  FLEXI_TRY(set->deliveries, Deliveries::open(queueing_->rabbitmq() ? set->options : CustomActions(),
                                              connect_.destination, *connect_.own_services, process_, *queueing_,
                                              before ? before->deliveries.get() : nullptr));
  return set;
}

std::vector<services::broker::BrokerAction> Actions::broker_actions() const {
  auto actions = now().services->broker_actions(queueing_->way());
  for (const auto& [name, options] : now().options) {
    if (options.to.empty()) continue;
    // With a shared journal, the listener only drains what RabbitMQ still holds.
    auto* publisher = buffer_ == Buffer::rabbitmq ? now().deliveries->publisher_of(name) : nullptr;
    auto route = options.route;
    route.ack = "accepted";  // a destination may be down, so a caller waits for it only on request
    actions.push_back({.name = name,
                       .ways = {{core::Via::amqp, publisher ? *publisher : *flows_}},
                       .options = std::move(route)});
  }
  // As JSON, a byte of a hook's body takes at most six. HTTP has already checked the body's own limit.
  constexpr std::size_t kEnvelopeBytes = 64 << 10;
  for (auto& action : actions)
    if (const auto body = now().options.at(action.name).hook_max_body_bytes; body > 0)
      action.max_payload_bytes = 6 * static_cast<std::size_t>(body) + kEnvelopeBytes;
  return actions;
}

core::Handler* Actions::service_of(std::string_view action) const {
  auto* service = now().services->service_of(action);
  return service ? service : now().deliveries->destination_of(action);
}

std::string Actions::access_json() const {
  const auto& set = now();
  runtime::JsonWriter json;
  json.begin_object().field("production", settings_->production).key("open").begin_array();
  for (const auto& name : set.open) json.value(name);
  json.end_array().key("actions").begin_array();
  for (const auto& [name, rule] : set.policy.rules) {
    json.begin_object().field("action", name).key("callers").begin_array();
    for (const auto& word : rule.words()) json.value(word);
    refusals_.write_fields(json.end_array(), name);
    if (const auto action = set.options.find(name); action != set.options.end() && !action->second.hook.empty())
      json.field("hook", action->second.hook);
    json.end_object();
  }
  return json.end_array().end_object().take();
}

core::awaitable<Result<std::vector<std::string>>> Actions::replace(CustomActions options, Route route) {
  auto queued = options;
  if (buffer_ == Buffer::journal) std::erase_if(queued, [](auto& entry) { return !entry.second.to.empty(); });
  if (const auto missing = queueing_->missing_queue(queued); !missing.empty())
    co_return core::invalid_argument(
        "actions." + missing + ": its RabbitMQ queues are declared at start-up: restart the broker and the listener");
  FLEXI_CO_TRY(auto next, make(options, set_.get()));
  Result<std::vector<std::string>> notes = std::vector<std::string>();
  if (flows_) {
    if (auto specs = flows_->specs_of(options)) notes = co_await flows_->configure(std::move(specs).value());
    else notes = specs.error();
  }
  if (!notes) {
    co_await next->stop(StopTime(std::chrono::seconds(1)));
    co_return notes;
  }
  auto before = std::exchange(set_, std::move(next));
  now_.store(set_.get(), std::memory_order_release);
  queueing_->try_again_as(options);
  auto routes = route ? route(broker_actions()) : nullptr;
  retired_.push_back({std::move(before), std::move(routes), std::chrono::steady_clock::now() + longest_request_});
  if (retired_.size() == 1) scope_.spawn(end_retired());
  co_return notes;
}

/// Ends the clients that no later set has, once nobody can be using them.
core::awaitable<void> Actions::end_retired() {
  while (!retired_.empty()) {
    if (!stopping_) {
      tick_.expires_at(retired_.front().until);
      boost::system::error_code ignored;
      co_await tick_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      if (!stopping_ && std::chrono::steady_clock::now() < retired_.front().until) continue;
    }
    auto oldest = std::move(retired_.front());
    retired_.erase(retired_.begin());
    oldest.routes.reset();
    co_await oldest.set->stop(StopTime(std::chrono::seconds(1)));
  }
}

core::awaitable<void> Actions::Set::stop(StopTime time) {
  co_await services->stop(time);
  co_await deliveries->stop(time);
}

core::awaitable<void> Actions::stop_sources() {
  if (flows_) co_await flows_->stop_sources();
}

core::awaitable<void> Actions::stop_flows(const StopTime& time) {
  if (embedded_queue_) embedded_queue_->include_in_gauges({});
  if (flows_) co_await flows_->stop(time.left());
}

core::awaitable<void> Actions::stop(const StopTime& time) {
  stopping_ = true;
  tick_.cancel();
  sample_tick_.cancel();
  co_await scope_.join();
  if (set_) co_await set_->stop(time);
}

}  // namespace flexi::apps
