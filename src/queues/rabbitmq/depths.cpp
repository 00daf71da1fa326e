// SPDX-License-Identifier: Apache-2.0
// How full the queues are.
#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/request.hpp"
#include "queues/rabbitmq/letters.hpp"
#include "queues/rabbitmq/queue_administration.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using core::Result;

namespace {

constexpr std::uint16_t kCountChannel = 1, kProofChannel = 2, kWakeChannel = 3;
constexpr std::chrono::milliseconds kCountTimeout{250};  ///< RabbitMQ's; after it, a count comes from old statistics
constexpr int kMaxWakesPerProbe = 8;

core::awaitable<Result<void>> count_all(Connection& connection, std::vector<QueueDepth>& queues) {
  for (auto& depth : queues) {
    if (!connection.is_open(kCountChannel)) {
      FLEXI_CO_TRY(co_await connection.open_channel(kCountChannel, nullptr));
    }
    amqp_queue_declare_t declare{.queue = bytes_of(depth.queue), .passive = 1, .arguments = amqp_empty_table};
    FLEXI_CO_TRY(auto seen, co_await connection.call(kCountChannel, AMQP_QUEUE_DECLARE_METHOD, &declare));
    depth.exists = !seen.refused();  // no such queue, yet
    depth.messages = seen.messages;
    depth.consumers = seen.consumers;
  }
  co_return core::ok();
}

/// Asks queues that say they are empty for a message. What one has all the same goes back with the connection.
class Proof final : public ChannelUser {
 public:
  explicit Proof(const asio::any_io_executor& executor) : event_(executor) {}

  /// @return how many have answered, in order; the next one is why there are no more
  core::awaitable<std::size_t> ask(Connection& connection, std::vector<QueueDepth*> queues) {
    if (!co_await connection.open_channel(kProofChannel, this)) co_return 0;
    for (auto* depth : queues) connection.get(kProofChannel, depth->queue);
    boost::system::error_code ignored;
    while (answered_ < queues.size() && connection.is_open(kProofChannel)) {
      event_.expires_at(asio::steady_timer::time_point::max());
      co_await event_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    co_return answered_;
  }
  void on_got(std::optional<Delivery>) override { ++answered_; }
  void on_batch_end() override { event_.cancel(); }
  void on_over() override { event_.cancel(); }

 private:
  asio::steady_timer event_;
  std::size_t answered_ = 0;
};

/// A message that arrived after the count may have expired in the basic.get. RabbitMQ does not forward it then until
/// the queue's next other command.
void note_late_probes(const Shared& shared, const std::vector<QueueDepth*>& probed,
                      std::chrono::steady_clock::time_point counted_at) {
  const auto now = std::chrono::steady_clock::now();
  for (const auto* depth : probed) {
    if (depth->role != QueueDepth::Role::retry) continue;
    const auto& work = *std::ranges::find(shared.topology.works(), depth->action, &WorkQueue::action);
    const auto step = static_cast<std::size_t>(std::ranges::find(work.retry, depth->queue) - work.retry.begin());
    if (now - counted_at >= std::min(kCountTimeout, work.delays.at(step) / 2))
      shared.probed_late.emplace(depth->queue, now);
  }
}

/// Subscribing is such a command. A message that it takes goes back with the connection. After a failure, the next
/// probe continues.
core::awaitable<void> wake_retry_queues(Connection& connection, const Shared& shared, ChannelUser& user) {
  auto& queues = shared.probed_late;
  if (queues.empty() || connection.over()) co_return;
  if (!co_await connection.open_channel(kWakeChannel, &user)) co_return;
  amqp_basic_qos_t qos{.prefetch_count = 1};
  if (!co_await connection.call(kWakeChannel, AMQP_BASIC_QOS_METHOD, &qos)) co_return;
  for (int count = 0; count < kMaxWakesPerProbe && !queues.empty() && connection.is_open(kWakeChannel); ++count) {
    const auto queue =
        queues.extract(std::ranges::min_element(queues, {}, [](auto& entry) { return entry.second; })).key();
    amqp_basic_consume_t consume{.queue = bytes_of(queue),
                                 .consumer_tag = bytes_of(queue),
                                 .arguments = amqp_empty_table};
    if (!co_await connection.call(kWakeChannel, AMQP_BASIC_CONSUME_METHOD, &consume))
      queues.emplace(queue, std::chrono::steady_clock::now());
  }
}

}  // namespace

core::awaitable<Result<std::vector<QueueDepth>>> QueueAdministration::depths(core::CallContext context) {
  std::vector<QueueDepth> all;
  for (auto& work : shared_.topology.works()) {
    all.push_back({work.queue, work.action, QueueDepth::Role::work});
    for (auto& retry : work.retry) all.push_back({retry, work.action, QueueDepth::Role::retry});
    if (!work.dead.empty()) all.push_back({work.dead, work.action, QueueDepth::Role::dead});
  }
  // A quorum queue without a leader says that it is empty. Who asks it for a message is told the truth, and loses his
  // connection for it. A destination's queue is never asked: a message that arrives after the count would be held here
  // while the listener takes later ones.
  const auto keeps_order = [this](const QueueDepth& depth) {
    const auto* work = shared_.topology.of_action(depth.action);
    return work && work->order != Order::none && depth.role == QueueDepth::Role::work;
  };
  std::vector<QueueDepth*> silent;
  std::chrono::steady_clock::time_point counted_at;
  for (bool counted = false; !counted || !silent.empty();) {
    Visit visit(executor_, shared_, context);
    Result<void> asked = co_await visit.connection.open();
    server_version_ = visit.connection.version();
    if (asked && !counted) {
      counted_at = std::chrono::steady_clock::now();
      asked = co_await count_all(visit.connection, all);
      for (auto& depth : all)
        if (depth.exists && depth.messages == 0 && depth.consumers == 0 && core::may_wait(depth.action) &&
            !keeps_order(depth))
          silent.push_back(&depth);
    }
    Proof proof(executor_);
    const auto answered = asked && !silent.empty() ? co_await proof.ask(visit.connection, silent) : 0;
    note_late_probes(shared_, silent, counted_at);
    if (asked && answered < silent.size()) {
      auto& closed = visit.connection.closed();
      if (closed && closed->method == AMQP_BASIC_GET_METHOD) silent[answered]->known = false;
      else if (visit.connection.over()) asked = *visit.connection.why_over();
      silent.erase(silent.begin(), silent.begin() + static_cast<std::ptrdiff_t>(answered) + 1);
    } else {
      silent.clear();
    }
    for (const auto& depth : all)
      if (!depth.known) shared_.probed_late.erase(depth.queue);  // a new leader forwards its messages
    if (asked) co_await wake_retry_queues(visit.connection, shared_, proof);
    co_await visit.connection.finish();
    if (!asked) co_return asked.error();
    counted = true;
  }
  std::erase_if(all, [](auto& depth) { return !depth.exists; });
  co_return all;
}

}  // namespace flexi::queues::rabbitmq
