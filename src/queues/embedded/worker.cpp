// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/worker.hpp"

#include <boost/asio/redirect_error.hpp>

#include "core/hops.hpp"
#include "drivers/wire/json_codec.hpp"
#include "queues/driver_names.hpp"

namespace flexi::queues::embedded {

namespace asio = boost::asio;
using core::Reply;
using core::Result;

Worker::Worker(QueueState& state, Consumer& consumer, core::Handler& handler, unsigned shard, std::int64_t slots)
    : state_(state), consumer_(consumer), handler_(handler), executor_(state.shards.executor(shard)), scope_(executor_, "queue consumer", state.log),
      slots_per_action_(static_cast<std::size_t>(slots)) {}

void Worker::add(std::vector<Message> messages) {
  asio::post(executor_, [this, messages = std::move(messages)]() mutable {
    const auto count = messages.size();
    auto& pool = pools_[messages.front().action];
    for (auto& m : messages) pool.messages.push_back(std::move(m));
    wake(pool, count);
  });
}

void Worker::add(TransientCall call) {
  // At once, in a slot of its own: a person waits, and must not wait behind messages. Consumer limits how many there are.
  asio::post(executor_, [this, call = std::move(call)]() mutable {
    if (ending_) return refuse(std::move(call));
    auto attempt = std::make_shared<runtime::Attempt>(executor_);
    calls_.insert(attempt);
    scope_.spawn(handle(std::move(attempt), std::move(call)));
  });
}

void Worker::refuse(TransientCall call) {
  call.completion->complete(core::Result<Reply>(core::unavailable("the service is stopping")));
  consumer_.transient_done();
}

void Worker::wake(Pool& pool, std::size_t count) {
  for (; count > 0 && !pool.idle.empty(); --count) {
    pool.idle.back()->wake.cancel();
    pool.idle.pop_back();
  }
  for (; count > 0 && pool.size < slots_per_action_; --count) {
    ++pool.size;
    scope_.spawn(run(pool, slots_.emplace_back(std::make_shared<Slot>(executor_))));
  }
}

void Worker::drop_queued() {
  for (auto& [action, pool] : pools_)
    for (auto& m : std::exchange(pool.messages, {})) consumer_.released(std::move(m));
}

void Worker::cancel_running() {
  for (auto& slot : slots_) slot->attempt->cancel();
  // A call that is cancelled may end inside the emit and leave the set.
  for (auto& call : std::vector(calls_.begin(), calls_.end())) call->cancel();
}

asio::awaitable<void> Worker::end() {
  drop_queued();
  ending_ = true;
  for (auto& [action, pool] : pools_) wake(pool, pool.idle.size());
  co_await scope_.join();
}

asio::awaitable<void> Worker::run(Pool& pool, std::shared_ptr<Slot> slot) {
  for (;;) {
    if (!pool.messages.empty()) {
      auto message = std::move(pool.messages.front());
      pool.messages.pop_front();
      co_await handle(slot, std::move(message));
    } else if (ending_) {
      break;
    } else {
      pool.idle.push_back(slot.get());
      slot->wake.expires_at(asio::steady_timer::time_point::max());
      boost::system::error_code woken;
      co_await slot->wake.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    }
  }
}

asio::awaitable<void> Worker::handle(std::shared_ptr<Slot> slot, Message message) {
  if (consumer_.stopping()) {
    consumer_.released(std::move(message));
    co_return;
  }
  core::Request request;
  auto id = core::MessageId::parse(message.id);
  auto payload = payload_from_json(message.action, message.payload);
  if (!id || !payload) {
    consumer_.finished(std::move(message), id ? payload.error() : id.error());
    co_return;
  }
  request.id = std::move(id).value();
  request.action = message.action;
  request.payload = std::move(payload).value();
  request.via = core::Via::amqp;
  request.ack = core::Ack::stored;
  request.id_from_caller = message.id_from_caller;
  request.accepted_at = core::from_unix_micros(message.accepted_at);
  auto timeout = state_.options.attempt_timeout;
  if (message.expires_at) {
    const auto left = std::chrono::milliseconds(std::max<std::int64_t>((message.expires_at - state_.now_micros()) / 1000, 1));
    timeout = std::min(timeout, left);
  }
  auto context = core::CallContext::with_timeout(timeout);
  context.trace = core::TraceContext::from_traceparent(message.traceparent);
  context.caller = message.caller;
  context.hops = core::lengthen_hops(message.hops, request.accepted_at);
  // Of an attempt that is broken off nobody knows what came: the ledger would have to ask, and the next try to do it again.
  constexpr std::chrono::seconds kPatience(1);
  auto result = co_await slot->attempt->run(handler_, std::move(request), std::move(context), kPatience);
  if (!result && slot->attempt->answered()) {
    if (core::is_untaken(result.error())) ++message.untaken;
    result.error().answered = true;  // as far as the queue's callers are concerned
  }
  consumer_.finished(std::move(message), std::move(result));
}

asio::awaitable<void> Worker::handle(std::shared_ptr<runtime::Attempt> attempt, TransientCall call) {
  Result<Reply> result = runtime::cancelled_error(core::Sent::no);
  if (!call.context.expired()) result = co_await attempt->run(handler_, std::move(call.request), call.context.limited_to(state_.options.attempt_timeout));
  if (!result && attempt->answered()) result.error().answered = true;
  calls_.erase(attempt);
  call.completion->complete(std::move(result));
  consumer_.transient_done();
}

}  // namespace flexi::queues::embedded
