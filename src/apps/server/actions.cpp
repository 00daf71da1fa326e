// SPDX-License-Identifier: Apache-2.0
#include "apps/server/actions.hpp"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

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
    const bool bounds =
        key.ends_with(".max_timeout") || key.ends_with(".max_request_timeout") || key.ends_with(".attempt_timeout") || key.ends_with(".max_wait");
    if (const auto time = bounds ? runtime::parse_duration(setting.value) : std::nullopt) longest = std::max(longest, *time);
  }
  return longest + std::chrono::seconds(10);
}

}  // namespace

/// Where a source puts its messages, whatever their action leads to by now.
class Actions::SourceEntrance final : public core::Handler {
 public:
  SourceEntrance(const Actions& actions, std::string action) : actions_(actions), action_(std::move(action)) {}
  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    auto* queue = actions_.queue_of(action_);
    if (!queue) co_return core::unavailable("nothing takes messages of " + action_ + " any more");
    co_return co_await queue->handle(std::move(request), std::move(context));
  }

 private:
  const Actions& actions_;
  const std::string action_;
};

Actions::Actions(Process& process) : process_(process), scope_(process.shards.executor(0), "actions", process.log), tick_(process.shards.executor(0)) {}

Actions::~Actions() = default;

Result<void> Actions::open(const Settings& settings, Connect connect, Queueing& queueing, Storage& storage, bool broker) {
  connect_ = std::move(connect);
  queueing_ = &queueing;
  circuit_ = settings.broker.circuit;
  longest_request_ = longest_request(settings);
  grace_ = settings.stop_grace;
  FLEXI_TRY(set_, make(settings.actions, nullptr));
  now_ = set_.get();
  if (!broker) return core::ok();
  auto entrance_of = [this](const std::string& action) -> core::Handler* {
    if (!queueing_->way()) return nullptr;
    auto& entrance = entrances_[action];
    if (!entrance) entrance = std::make_unique<SourceEntrance>(*this, action);
    return entrance.get();
  };
  auto direct_of = [this](const std::string& action) { return queueing_->direct(now().deliveries->only_destination_of(action)); };
  return sources_.open("flexiconnect", settings.actions, {std::move(entrance_of), std::move(direct_of)}, storage,
                       {process_.metrics, process_.readiness, process_.log, process_.shards});
}

Result<std::unique_ptr<Actions::Set>> Actions::make(CustomActions options, const Set* before) {
  auto set = std::make_unique<Set>();
  set->options = std::move(options);
  FLEXI_TRY(set->services, CustomServices::open(set->options, connect_.service, circuit_, process_.metrics));
  const auto queue = queueing_->way();
  auto each = [queueing = queueing_](core::Request request, std::vector<std::string> actions, core::CallContext context) {
    return queueing->publish_each(std::move(request), std::move(actions), std::move(context));
  };
  const drivers::wire::Process process{process_.metrics, process_.readiness, process_.log, process_.shards};
  FLEXI_TRY(set->deliveries, Deliveries::open(set->options, connect_.destination, process, queue ? &queue->handler.get() : nullptr, each,
                                              before ? before->deliveries.get() : nullptr));
  return set;
}

std::vector<services::broker::BrokerAction> Actions::broker_actions() const {
  auto actions = now().services->broker_actions(queueing_->way());
  for (auto& action : now().deliveries->broker_actions()) actions.push_back(std::move(action));
  return actions;
}

core::Handler* Actions::service_of(std::string_view action) const {
  auto* service = now().services->service_of(action);
  return service ? service : now().deliveries->destination_of(action);
}

core::Handler* Actions::queue_of(std::string_view action) const {
  if (!now().options.contains(std::string(action))) return nullptr;
  auto* entrance = now().deliveries->queue_of(action);
  const auto queue = queueing_->way();
  return entrance || !queue ? entrance : &queue->handler.get();
}

bool Actions::is_protected(const std::string& action) const {
  const auto& options = now().options;
  const auto found = options.find(action);
  return found != options.end() && found->second.is_protected;
}

core::awaitable<Result<void>> Actions::replace(CustomActions options, Route route) {
  if (const auto missing = queueing_->missing_queue(options); !missing.empty())
    co_return core::invalid_argument("actions." + missing + ": its queues in RabbitMQ are made at the start: restart the broker and the listener");
  FLEXI_CO_TRY(auto next, make(options, set_.get()));
  auto before = std::exchange(set_, std::move(next));
  now_.store(set_.get(), std::memory_order_release);
  queueing_->try_again_as(options);
  auto routes = route ? route(broker_actions()) : nullptr;
  retired_.push_back({std::move(before), std::move(routes), std::chrono::steady_clock::now() + longest_request_});
  if (retired_.size() == 1) scope_.spawn(end_retired());
  co_return co_await sources_.change(std::move(options), {.grace = grace_});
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
    const StopTime time(std::chrono::seconds(1));
    co_await oldest.set->services->stop(time);
    co_await oldest.set->deliveries->stop(time);
  }
}

core::awaitable<void> Actions::stop(const StopTime& time) {
  stopping_ = true;
  tick_.cancel();
  co_await scope_.join();
  if (!set_) co_return;
  co_await set_->services->stop(time);
  co_await set_->deliveries->stop(time);
}

}  // namespace flexi::apps
