// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>

#include "queues/rabbitmq/amqp.hpp"
#include "queues/rabbitmq/client.hpp"
#include "queues/rabbitmq/consumer.hpp"
#include "queues/rabbitmq/queue_administration.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using core::Result;

namespace {

constexpr auto kMeasureEvery = std::chrono::seconds(15);
constexpr auto kLookTime = std::chrono::seconds(5);

core::Error no_url() { return core::invalid_argument("no RabbitMQ is configured: amqp.url is empty"); }

}  // namespace

struct AmqpTransport::Impl {
  Impl(AmqpOptions given, Process given_process)
      : options(std::move(given)), process(std::move(given_process)), events(process.metrics), health(process.readiness, process.log),
        scope(process.shards.executor(0), "RabbitMQ depths", process.log), timer(process.shards.executor(0)) {
    if (auto parsed = parse_url(options.url)) own = std::make_unique<Shared>(make_shared(parsed.value()));
  }

  Shared make_shared(const Endpoint& endpoint) { return Shared{options, endpoint, Topology(options), process.log, events, health, first_declaration}; }
  bool is_consumed_elsewhere(const WorkQueue& work) const {
    auto& others = options.consumed_elsewhere;
    return std::find(others.begin(), others.end(), work.action) != others.end();
  }
  std::string next_name(const char* role) { return role + std::string(" ") + std::to_string(++made); }

  Result<std::unique_ptr<core::Server>> serve(core::Handler& handler, bool requests) {
    if (!own) return no_url();
    auto shared = std::make_unique<Shared>(make_shared(own->endpoint));
    std::vector<const WorkQueue*> works;
    for (auto& work : shared->topology.works())
      if (work.action.empty() == requests && !is_consumed_elsewhere(work)) works.push_back(&work);
    ReadJob read = [&o = shared->options](const WorkQueue& work, Message& message) { return read_job(work.action, message, o); };
    if (requests)
      read = [&o = shared->options, house = house_of_requests(options, process.admin_token)](const WorkQueue&, Message& message) { return read_handle_request(message, o, house); };
    auto consumer = std::make_unique<Consumer>(process.shards, std::move(shared), handler, std::move(works), next_name(requests ? "requests" : "listener"), std::move(read));
    consumer->start();
    {
      std::lock_guard lock(mutex);
      consumers.push_back(consumer.get());
    }
    watch_depths();
    return std::unique_ptr<core::Server>(std::make_unique<Served>(*this, std::move(consumer)));
  }

  std::unique_ptr<core::Client> connect(const Endpoint& endpoint) {
    const auto number = ++made;
    auto executor = process.shards.executor(number % process.shards.size());
    return std::make_unique<AmqpClient>(executor, std::make_unique<Shared>(make_shared(endpoint)), "publisher " + std::to_string(number));
  }

  /// A consumer that is known to the transport while it lives.
  struct Served final : core::Server {
    Served(Impl& i, std::unique_ptr<Consumer> c) : impl(i), consumer(std::move(c)) {}
    ~Served() override { forget(); }
    std::string endpoint() const override { return consumer->endpoint(); }
    core::awaitable<void> stop(core::StopOptions stop_options) override {
      forget();
      co_await consumer->stop(stop_options);
    }
    void forget() {
      std::lock_guard lock(impl.mutex);
      std::erase(impl.consumers, consumer.get());
    }
    Impl& impl;
    std::unique_ptr<Consumer> consumer;
  };

  template <class T>
  using Work = std::function<core::awaitable<Result<T>>(QueueAdministration&)>;

  /// A look at the queues, on this scope's own thread. Its caller may leave; it ends by its deadline, or with the transport.
  template <class T>
  core::awaitable<Result<T>> visit(Work<T> work) {
    if (!own) co_return no_url();
    auto start = [this, &work](std::shared_ptr<runtime::Completion<T>> completion) {
      asio::post(scope.executor(), [this, work = std::move(work), completion = std::move(completion)]() mutable {
        if (stopping) return completion->complete(core::unavailable("the service is stopping"));
        scope.spawn(carry_out<T>(this, std::move(work), std::move(completion)));
      });
    };
    co_return co_await runtime::wait_for_completion<T>(std::move(start), runtime::cancelled_error(core::Sent::maybe));
  }

  template <class T>
  static core::awaitable<void> carry_out(Impl* impl, Work<T> work, std::shared_ptr<runtime::Completion<T>> completion) {
    co_await asio::this_coro::throw_if_cancelled(false);
    QueueAdministration administration(impl->scope.executor(), *impl->own);
    auto result = co_await work(administration);
    completion->complete(std::move(result));
  }

  core::awaitable<Result<std::vector<QueueDepth>>> depths(QueueAdministration* administration, core::CallContext context) {
    auto all = co_await administration->depths(std::move(context));
    std::lock_guard lock(mutex);
    if (!administration->server_version().empty()) server_version = administration->server_version();
    co_return all;
  }

  void watch_depths() {
    asio::post(scope.executor(), [this] {
      if (!std::exchange(watching, true) && !stopping) scope.spawn(look_at_depths());
    });
  }

  /// Gauges for /metrics, which must not wait for RabbitMQ.
  core::awaitable<void> look_at_depths() {
    co_await asio::this_coro::throw_if_cancelled(false);
    while (!stopping) {
      auto seen = co_await QueueAdministration(scope.executor(), *own).depths(core::CallContext::with_timeout(kLookTime));
      if (seen)
        for (auto& depth : seen.value()) {
          constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();
          process.metrics.gauge("flexi_amqp_queue_messages", "Messages that wait in RabbitMQ; NaN: the queue has no leader", {{"queue", depth.queue}})
              .set(depth.known ? depth.messages : kUnknown);
          process.metrics.gauge("flexi_amqp_queue_consumers", "Consumers of a queue in RabbitMQ; NaN likewise", {{"queue", depth.queue}})
              .set(depth.known ? depth.consumers : kUnknown);
        }
      if (stopping) break;
      timer.expires_after(kMeasureEvery);
      boost::system::error_code ignored;
      co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
  }

  const AmqpOptions options;
  const Process process;
  EventCounter events;
  Health health;
  std::atomic<Shared::Declaration> first_declaration{Shared::Declaration::due};
  std::unique_ptr<Shared> own;  ///< of options.url
  std::atomic<unsigned> made{0};
  std::mutex mutex;
  std::vector<Consumer*> consumers;
  std::string server_version;
  runtime::TaskScope scope;
  asio::steady_timer timer;
  bool watching = false, stopping = false;
};

AmqpTransport::AmqpTransport(AmqpOptions options, Process process) : impl_(std::make_unique<Impl>(std::move(options), std::move(process))) {}
AmqpTransport::~AmqpTransport() = default;

Result<std::unique_ptr<core::Server>> AmqpTransport::serve(core::Handler& handler) { return impl_->serve(handler, false); }
Result<std::unique_ptr<core::Server>> AmqpTransport::serve_requests(core::Handler& broker) { return impl_->serve(broker, true); }

Result<std::unique_ptr<core::Client>> AmqpTransport::connect(std::string endpoint) {
  FLEXI_TRY(auto there, parse_url(endpoint));
  if (!there.has_login && impl_->own) there.user = impl_->own->endpoint.user, there.password = impl_->own->endpoint.password;
  return impl_->connect(there);
}

Result<std::unique_ptr<core::Client>> AmqpTransport::connect() {
  if (!impl_->own) return no_url();
  return impl_->connect(impl_->own->endpoint);
}

core::awaitable<Result<core::DeadLetterPage>> AmqpTransport::list(unsigned limit, std::string cursor, core::CallContext context) {
  return impl_->visit<core::DeadLetterPage>([=](QueueAdministration& administration) { return administration.list(limit, cursor, context); });
}

core::awaitable<Result<core::DeadLetter>> AmqpTransport::get(core::DeadLetterKey key, core::CallContext context) {
  return impl_->visit<core::DeadLetter>([=](QueueAdministration& administration) { return administration.get(key, context); });
}

core::awaitable<Result<void>> AmqpTransport::replay(core::DeadLetterKey key, std::optional<std::string> payload, core::CallContext context) {
  return impl_->visit<void>([=](QueueAdministration& administration) { return administration.end(key, QueueAdministration::Fate::replay, payload, context); });
}

core::awaitable<Result<void>> AmqpTransport::discard(core::DeadLetterKey key, core::CallContext context) {
  return impl_->visit<void>([=](QueueAdministration& administration) { return administration.end(key, QueueAdministration::Fate::discard, {}, context); });
}

core::awaitable<Result<core::DeadLettersSwept>> AmqpTransport::sweep(core::DeadLetterSweep what, core::CallContext context) {
  return impl_->visit<core::DeadLettersSwept>([=](QueueAdministration& administration) { return administration.sweep(what, context); });
}

core::awaitable<Result<std::vector<QueueDepth>>> AmqpTransport::depths(core::CallContext context) {
  return impl_->visit<std::vector<QueueDepth>>([=, this](QueueAdministration& administration) { return impl_->depths(&administration, context); });
}

std::string AmqpTransport::server_version() const {
  std::lock_guard lock(impl_->mutex);
  return impl_->server_version;
}

core::awaitable<Result<void>> AmqpTransport::remove_topology(core::CallContext context) {
  return impl_->visit<void>([=](QueueAdministration& administration) { return administration.remove_topology(context); });
}

bool AmqpTransport::consuming() const {
  std::lock_guard lock(impl_->mutex);
  for (auto* consumer : impl_->consumers)
    if (consumer->consuming()) return true;
  return false;
}

core::awaitable<void> AmqpTransport::stop() {
  auto work = [](Impl* impl) -> core::awaitable<void> {
    co_await asio::this_coro::throw_if_cancelled(false);
    impl->stopping = true;
    impl->timer.cancel();
    if (impl->own) impl->own->end_visits();
    co_await impl->scope.join();
  };
  co_await asio::co_spawn(impl_->scope.executor(), work(impl_.get()), asio::use_awaitable);
}

Result<std::unique_ptr<AmqpTransport>> make_transport(AmqpOptions options, Process process) {
  std::string all;
  for (auto& problem : options.validate()) all += (all.empty() ? "" : "; ") + problem.path + " " + problem.message;
  for (auto& action : options.actions)
    if (action.empty() || action.size() > 200 || action.find_first_of("*#") != action.npos || core::is_administrative(action) || core::find_action(action))
      all += (all.empty() ? "" : "; ") + ("action \"" + action + "\" can't have a queue");
  if (!all.empty()) return core::invalid_argument("amqp: " + all);
  return std::make_unique<AmqpTransport>(std::move(options), std::move(process));
}

}  // namespace flexi::queues::rabbitmq
