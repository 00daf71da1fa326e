// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/consumer.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/redirect_error.hpp>

#include "queues/rabbitmq/sequencer.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using core::Reply;
using core::Result;
using Clock = core::CallContext::Clock;

namespace {
constexpr auto kReplyTime = std::chrono::seconds(10);
constexpr auto kAckDelay = std::chrono::milliseconds(10);
constexpr std::size_t kUsualBatch = 32;

core::awaitable<void> wait_until(Clock::time_point time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(asio::use_awaitable);
}
}  // namespace

Consumer::Consumer(runtime::Shards& shards, std::unique_ptr<Shared> shared, core::Handler& handler, std::vector<const WorkQueue*> works, std::string name,
                   ReadJob read)
    : shared_(std::move(shared)), read_(read), scope_(shards.executor(0), "RabbitMQ consumer", shared_->log),
      drained_(shards.executor(0)), publisher_(shards.executor(0), *shared_, name + " aside"), rescue_(shards.executor(0), *shared_),
      recovering_(shards.executor(0), *shared_, name, *this) {
  for (auto* work : works) lanes_.push_back(std::make_unique<Lane>(*this, *work, lanes_.size()));
  for (auto& lane : lanes_)
    if (lane->work.order != Order::none) lane->sequencer = sequencers_.emplace_back(std::make_unique<Sequencer>(*this, handler, lane->work)).get();
  const auto concurrency = static_cast<std::size_t>(shared_->options.concurrency);
  const auto count = std::min<std::size_t>(shards.size(), concurrency);
  for (std::size_t i = 0; i < count; ++i) {
    const auto slots = concurrency / count + (i < concurrency % count ? 1 : 0);
    workers_.push_back(std::make_unique<Workers>(shards.executor(static_cast<unsigned>(i)), *this, handler, read, slots));
  }
  batches_.resize(count);
}

Consumer::~Consumer() = default;

void Consumer::start() {
  publisher_.start();
  recovering_.start();
}

core::awaitable<Result<void>> Consumer::on_connected(Connection& connection, const Problems& problems) {
  refused_.clear();
  connection_ = &connection;
  auto consumed = co_await consume(connection, problems);
  if (!consumed) connection_ = nullptr;
  co_return consumed;
}

/// From every queue that can be used and is not consumed yet.
core::awaitable<Result<void>> Consumer::consume(Connection& connection, const Problems& problems) {
  for (auto& lane : lanes_) {
    if (problems.contains(lane->work.queue)) refused_.erase(lane->work.queue);  // that says it already
    if (problems.contains(lane->work.queue) || lane->state != Lane::State::off || stopping_) continue;
    // In a long outage, RabbitMQ's consumer_timeout would return the held messages again and again, up to the delivery limit.
    if (lane->sequencer && lane->sequencer->stalled() && (lane->work.order == Order::total || lane->returning)) {
      refused_.erase(lane->work.queue);
      lane->suspended = true;
      lane->waits_until.reset();
      continue;
    }
    FLEXI_CO_TRY(co_await consume(connection, *lane));
  }
  co_return core::ok();
}

core::awaitable<Result<void>> Consumer::consume(Connection& connection, Lane& lane) {
  auto& queue = lane.work.queue;
  lane.state = Lane::State::asking;
  // Where only the consumer was cancelled its channel lives on, with what was delivered over it.
  if (!connection.is_open(lane.channel)) {
    FLEXI_CO_TRY(co_await connection.open_channel(lane.channel, &lane));
    amqp_basic_qos_t qos{0, static_cast<std::uint16_t>(shared_->options.prefetch), 0};
    auto set = co_await connection.call(lane.channel, AMQP_BASIC_QOS_METHOD, &qos);
    if (!set) co_return set.error();
  }
  Result<MethodReply> reply = MethodReply{};
  if (lane.sequencer) {
    amqp_queue_declare_t declare{.queue = bytes_of(queue), .passive = 1, .arguments = amqp_empty_table};
    reply = co_await connection.call(lane.channel, AMQP_QUEUE_DECLARE_METHOD, &declare);
    if (reply && waits_for_predecessor(lane, reply.value().consumers)) {
      lane.state = Lane::State::off;
      refused_.erase(queue);
      co_return core::ok();
    }
  }
  amqp_basic_consume_t m{0, bytes_of(queue), bytes_of(queue), 0, 0, 0, 0, amqp_empty_table};
  if (reply && !reply.value().refused()) reply = co_await connection.call(lane.channel, AMQP_BASIC_CONSUME_METHOD, &m);
  if (!reply) co_return reply.error();
  lane.state = reply.value().refused() ? Lane::State::off : Lane::State::on;
  if (reply.value().refused()) refused_[queue] = "queue " + queue + " can't be consumed: " + reply.value().text + ". It will be retried; other queues are not affected";
  else refused_.erase(queue), rescue_.consumed(lane.work);
  co_return core::ok();
}

/// The consumer of a dead connection holds the oldest messages until RabbitMQ notices. One that stays longer is another listener.
bool Consumer::waits_for_predecessor(Lane& lane, std::uint32_t consumers) {
  if (consumers > 0 && !lane.waits_until) {
    lane.waits_until = Clock::now() + shared_->detection_time();
    shared_->log.info("waiting for the previous consumer to leave", {{"queue", lane.work.queue}});
  }
  if (consumers > 0 && Clock::now() < *lane.waits_until) return true;
  if (consumers > 0) shared_->log.warning("the queue has several consumers, so its order is not kept", {{"queue", lane.work.queue}});
  lane.waits_until.reset();
  return false;
}

bool Consumer::needs_polling() const {
  return !stopping_ && std::ranges::any_of(lanes_, [](auto& lane) { return lane->waits_until.has_value(); });
}

core::awaitable<Result<void>> Consumer::poll(Connection& connection) {
  for (auto& lane : lanes_) {
    if (!lane->waits_until || stopping_) continue;
    FLEXI_CO_TRY(co_await consume(connection, *lane));
  }
  co_return core::ok();
}

void Consumer::resume_suspended(const WorkQueue& work) {
  for (auto& lane : lanes_)
    if (&lane->work == &work && std::exchange(lane->suspended, false)) subscribe_again(*lane, "it is resubscribed after its destination's outage");
}

void Consumer::on_up() { consuming_ = !stopping_; }

void Consumer::on_down(const core::Error&, bool) {
  consuming_ = false;
  connection_ = nullptr;
  refused_.clear();
  for (auto& lane : lanes_) {
    lane->waits_until.reset();
    lose(*lane);
  }
}

core::awaitable<void> Consumer::on_problems(const Problems& problems) {
  if (!connection_ || stopping_) co_return;
  auto consumed = co_await consume(*connection_, problems);
  if (!consumed && connection_) connection_->fail(consumed.error());
}

/// Its channel is gone, and RabbitMQ has all of it again that was not acknowledged.
void Consumer::lose(Lane& lane) {
  if (std::exchange(lane.state, Lane::State::off) == Lane::State::on && lane.returning) rescue_.lost(lane.work);
  lane.acks.clear();
  lane.runs.lose();
  if (lane.sequencer) lane.sequencer->dispatch();
  if (hard_) return;
  for (auto& workers : workers_) asio::post(workers->executor(), [w = workers.get(), work = &lane.work] { w->drop_queued(work); });
}

void Consumer::channel_closed(Lane& lane, const MethodReply& refusal) {
  const bool consumed = lane.state == Lane::State::on;
  lose(lane);
  if (consumed) subscribe_again(lane, "RabbitMQ closed its channel: " + refusal.text);
}

/// The connection declares what is missing, then calls on_problems().
void Consumer::subscribe_again(Lane& lane, const std::string& why) {
  lane.state = Lane::State::off;
  if (stopping_) return;
  shared_->log.warning("consuming a queue is interrupted", {{"queue", lane.work.queue}, {"reason", why}});
  refused_[lane.work.queue] = "queue " + lane.work.queue + " is not consumed: " + why;
  recovering_.declare_again();
}

void Consumer::take(Lane& lane, Delivery delivery) {
  // Also while a consumer is being set up or cancelled: what comes then counts like any other.
  lane.acks.taken(delivery.tag);
  const std::string_view action = lane.work.action;
  shared_->events.count({EventKind::consumed, action, delivery.message.message_id});
  if (delivery.redelivered) shared_->events.count({EventKind::redelivered, action, delivery.message.message_id});
  lane.returning |= 2 * delivery.message.number("x-delivery-count").value_or(0) >= shared_->options.delivery_limit;
  const auto identity = identity_of(delivery.message);
  if (delivery.redelivered || delivery.message.number(headers::kPutBack))
    if (const auto run = lane.runs.again(identity, delivery.tag)) return resume(lane, *run, std::move(delivery.message));
  ++in_hand_;
  Taken taken{lane.runs.begin(identity, delivery.tag), &lane.work, lane.index, std::move(delivery.message)};
  taken.secret = taken.work->transient;
  auto& message = taken.message;
  if (hard_) return leave(taken);  // before that it is worked off: RabbitMQ gives it to nobody else while it is ours
  if (stopping_ && lane.sequencer) return leave(taken);
  if (is_expired(message, now_micros())) {
    shared_->events.count({EventKind::expired, action, message.message_id});
    return done(taken);
  }
  // A log-in that nobody waits for is nothing.
  if (taken.work->transient && message.reply_to.empty()) {
    shared_->events.count({EventKind::discarded, action, message.message_id, "no caller is waiting for the answer"});
    return done(taken);
  }
  if (lane.sequencer)
    if (auto sequence = lane.sequencer->sequence_of(message)) return lane.sequencer->add(std::move(*sequence), std::move(taken));
  // A shard's slots are filled before the next shard is woken.
  const auto slots = static_cast<std::size_t>(shared_->options.concurrency) / batches_.size();
  auto& batch = batches_[next_hands_++ / slots % batches_.size()];
  batch.reserve(kUsualBatch);
  batch.push_back(std::move(taken));
}

/// What this process had in hand already: the end of that is the end of this delivery.
void Consumer::resume(Lane& lane, Runs::Handle run, Message message) {
  if (!std::exchange(run->ended, false)) return;
  ++in_hand_;
  Taken taken{run, &lane.work, lane.index, std::move(message)};
  if (!run->failure) return done(taken);
  count_attempts(taken);
  fail(std::move(taken), *run->failure);
}

void Consumer::hand_out() {
  for (auto& sequencer : sequencers_) sequencer->dispatch();
  for (std::size_t i = 0; i < batches_.size(); ++i)
    if (!batches_[i].empty()) workers_[i]->add(std::exchange(batches_[i], {}));
}

/// One post for all that end until it runs.
void Consumer::finished(Taken taken, Result<Reply> result) {
  bool first = false;
  {
    std::lock_guard lock(results_mutex_);
    first = results_.empty();
    results_.reserve(kUsualBatch);
    results_.emplace_back(std::move(taken), std::move(result));
  }
  if (!first) return;
  asio::post(scope_.executor(), [this] {
    std::vector<std::pair<Taken, Result<Reply>>> all;
    {
      std::lock_guard lock(results_mutex_);
      all.swap(results_);
    }
    for (auto& [one, outcome] : all) settle(std::move(one), std::move(outcome));
    flush_acks();
  });
}

void Consumer::released(Taken taken) {
  asio::post(scope_.executor(), [this, taken = std::move(taken)]() mutable {
    if (hard_ || taken.run->lost) return leave(taken);
    // It came again before it was let go.
    batches_[next_hands_++ % batches_.size()].push_back(std::move(taken));
    hand_out();
  });
}

void Consumer::settle(Taken taken, Result<Reply> result) {
  auto& message = taken.message;
  const std::string_view action = taken.work->action;
  if (result) {
    shared_->events.count({result.value().duplicate ? EventKind::duplicate : EventKind::stored, action, message.message_id});
    if (taken.told) reply(taken, result);
    return done(taken);
  }
  const auto& error = result.error();
  if (!error.detail.empty() || error.kind == core::ErrorKind::internal)
    // Once a message: an outage would fill the log with the same words.
    shared_->log.write(taken.attempt <= 1 ? runtime::LogLevel::warning : runtime::LogLevel::debug, "message not handled",
                       {{"action", action}, {"id", message.message_id}, {"kind", core::to_string(error.kind)}, {"message", error.message}, {"detail", error.detail}});
  // Its caller is still there and decides what to do about the failure; a log-in is never kept, by whichever queue it came.
  if (taken.told || taken.secret) {
    shared_->events.count({EventKind::discarded, action, message.message_id, core::to_string(error.kind)});
    auto told = error;
    if (stopping_ && error.kind == core::ErrorKind::cancelled) told = core::unavailable("the service is stopping"), told.sent = core::Sent::maybe;
    reply(taken, told);
    return done(taken);
  }
  fail(std::move(taken), error);
}

void Consumer::reply(const Taken& taken, const Result<Reply>& result) {
  // An answer never becomes a request: not to ourselves, and not to another queue of ours.
  if (taken.message.reply_to.empty() || shared_->topology.is_ours(taken.message.reply_to)) return;
  Publication p;
  p.routing_key = taken.message.reply_to;
  p.message = write_reply(result);
  p.message.correlation_id = taken.message.correlation_id;
  p.message.message_id = taken.message.message_id;
  p.counted = false;
  p.mandatory = false;  // who does not wait any more needs no answer
  p.deadline = Clock::now() + kReplyTime;
  publisher_.post(std::move(p));
}

void Consumer::done(const Taken& taken) {
  if (!taken.run->lost) {
    shared_->events.count({EventKind::acked, taken.work->action, taken.message.message_id});
    lanes_[taken.lane]->acks.finished(taken.run->tag);
    if (!std::exchange(flushing_, true)) asio::post(scope_.executor(), [this] { flush_acks(); });
  }
  end(taken);
}

/// It stays unacknowledged: RabbitMQ gives it to somebody else when this connection ends.
void Consumer::leave(const Taken& taken) {
  lanes_[taken.lane]->runs.forget(taken.run);
  count_down();
}

/// @param failure what is to become of it if it is delivered again; none: it is done
void Consumer::end(const Taken& taken, std::optional<core::Error> failure) {
  lanes_[taken.lane]->runs.end(taken.run, std::move(failure));
  count_down();
}

void Consumer::count_down() {
  if (--in_hand_ == 0) drained_.cancel();
}

void Consumer::flush_acks(bool singly) {
  flushing_ = false;
  if (!connection_) return;
  const auto now = Clock::now();
  for (auto& lane : lanes_) {
    const bool is_urgent = singly || stopping_ || lane->sequencer;
    // RabbitMQ answers each acknowledgement with as many deliveries, so small batches would stay small.
    if (is_urgent || 2 * lane->acks.unsent() >= shared_->options.prefetch || now >= lane->acked_at + kAckDelay) {
      for (auto& ack : lane->acks.collect(is_urgent)) {
        connection_->ack(lane->channel, ack.tag, ack.multiple);
        lane->acked_at = now;
      }
    }
    if (lane->acks.may_have_singles() && !std::exchange(awaits_singles_, true)) scope_.spawn(flush_singles());
  }
}

/// Workers finish out of order, and each frame costs RabbitMQ about as much as a delivery. After a moment, most gaps have closed.
core::awaitable<void> Consumer::flush_singles() {
  co_await wait_until(Clock::now() + kAckDelay);
  awaits_singles_ = false;
  flush_acks(true);
}

core::awaitable<void> Consumer::drained(Clock::time_point until) {
  while (in_hand_ > 0 && Clock::now() < until) {
    drained_.expires_at(until);
    boost::system::error_code ignored;
    co_await drained_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

core::awaitable<void> Consumer::cancel_consumers() {
  if (!connection_) co_return;
  auto* connection = connection_;
  for (auto& lane : lanes_) {
    // A cancel would return the deliveries in transit to the queue ahead of older ones that are still held.
    if (lane->state != Lane::State::on || lane->sequencer) continue;
    amqp_basic_cancel_t m{bytes_of(lane->work.queue), 0};
    const auto cancelled = co_await connection->call(lane->channel, AMQP_BASIC_CANCEL_METHOD, &m);
    if (!cancelled || connection_ != connection) co_return;
  }
}

core::awaitable<void> Consumer::stop(core::StopOptions options) {
  using namespace asio::experimental::awaitable_operators;
  auto work = [](Consumer* self, std::chrono::milliseconds grace) -> core::awaitable<void> {
    co_await asio::this_coro::throw_if_cancelled(false);
    self->stopping_ = true;
    self->consuming_ = false;
    for (auto* timer : self->pauses_) timer->cancel();
    const auto until = Clock::now() + grace;
    // A RabbitMQ that has frozen answers nobody.
    co_await (self->cancel_consumers() || wait_until(until));
    co_await self->rescue_.stop();
    // Soft: what was taken is worked off. Hard: what has not begun stays in its queue, what runs is cancelled.
    co_await self->drained(until);
    self->hard_ = true;
    for (auto& sequencer : self->sequencers_) sequencer->cancel_running();
    for (auto& workers : self->workers_) asio::post(workers->executor(), [w = workers.get()] { w->drop_queued(), w->cancel_running(); });
    co_await self->drained(Clock::time_point::max());
    for (auto& workers : self->workers_) co_await asio::co_spawn(workers->executor(), workers->join(), asio::use_awaitable);
    co_await self->scope_.join();
    self->flush_acks();
    co_await self->publisher_.stop(std::chrono::milliseconds(500));
    co_await self->recovering_.stop();
  };
  co_await asio::co_spawn(scope_.executor(), work(this, options.grace), asio::use_awaitable);
}

}  // namespace flexi::queues::rabbitmq
