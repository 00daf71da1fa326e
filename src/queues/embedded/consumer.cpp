// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/consumer.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>

#include "drivers/wire/service_answer.hpp"
#include "queues/embedded/worker.hpp"
#include "runtime/policies/backoff.hpp"

namespace flexi::queues::embedded {

namespace asio = boost::asio;
using core::Error;
using core::ErrorKind;
using core::Reply;
using core::Result;
using drivers::sqlite::Connection;

namespace {

constexpr auto kDiskPause = std::chrono::seconds(1);  ///< before the database is asked again after it refused

bool may_heal(ErrorKind kind) { return core::is_transient(kind) || kind == ErrorKind::internal || kind == ErrorKind::cancelled; }

double random_part() {
  thread_local std::minstd_rand generator{std::random_device{}()};
  return std::uniform_real_distribution<double>(0, 1)(generator);
}

}  // namespace

std::chrono::milliseconds back_off(const QueueOptions& o, std::int64_t failures, double random) {
  return runtime::policies::Backoff{o.retry_delay, o.max_retry_delay, o.retry_factor, o.retry_jitter}.delay(failures, random);
}

class Consumer::FetchOp final : public WriteOp {
 public:
  FetchOp(Consumer& consumer, std::vector<FetchRequest> requests) : consumer_(consumer), requests_(std::move(requests)) {}
  Result<void> run(Connection& c, QueueTable& table) override {
    bool isolated = false;  // one suspect at a time, across all actions
    for (auto& request : requests_) {
      request.isolated_in_flight |= isolated;
      FLEXI_TRY(auto fetched, table.fetch(c, request));
      for (auto& message : fetched.messages) isolated |= message.isolated;
      fetched_.push_back(std::move(fetched));
    }
    return core::ok();
  }
  asio::any_io_executor executor() const override { return consumer_.scope_.executor(); }
  void answer(const Error* failure) override { consumer_.fetched(requests_, failure ? std::vector<Fetched>() : std::move(fetched_)); }

 private:
  Consumer& consumer_;
  std::vector<FetchRequest> requests_;
  std::vector<Fetched> fetched_;
};

class Consumer::SettleOp final : public WriteOp {
 public:
  SettleOp(Consumer& consumer, Message message, Settlement how, Result<Reply> result)
      : consumer_(consumer), message_(std::move(message)), how_(std::move(how)), result_(std::move(result)) {}
  Result<void> run(Connection& c, QueueTable& table) override {
    // What it was is worth knowing in answer(): refused may have become something else.
    FLEXI_TRY(table.settle(c, message_, how_, consumer_.state_.now_micros()));
    return core::ok();
  }
  asio::any_io_executor executor() const override { return consumer_.scope_.executor(); }
  void answer(const Error* failure) override;
  bool brings_work() const override { return how_.kind == Settlement::Kind::retry || how_.kind == Settlement::Kind::refused; }
  std::string_view action() const override { return message_.action; }

 private:
  std::string_view detail() const { return result_ ? std::string_view() : result_.error().detail; }
  static asio::awaitable<void> again(Consumer* consumer, Message message, Settlement how, Result<Reply> result);
  Consumer& consumer_;
  Message message_;
  Settlement how_;
  Result<Reply> result_;
};

void Consumer::SettleOp::answer(const Error* failure) {
  using Kind = Settlement::Kind;
  auto& state = consumer_.state_;
  if (failure) {
    if (result_) state.waiters.answer(message_.seq, result_);  // it is stored, whatever our book-keeping says
    if (consumer_.stopping_ || how_.kind == Kind::released) return consumer_.settled(message_);
    return consumer_.scope_.spawn(again(&consumer_, std::move(message_), std::move(how_), std::move(result_)));
  }
  const auto reported = how_.became.value_or(how_.kind);
  switch (reported) {
    case Kind::stored:
      state.metrics.delivered.add();
      state.forget(message_);
      break;
    case Kind::refused: state.forget(message_); break;
    case Kind::retry:
      state.metrics.retried.add();
      // Once a message: an outage would fill the log with the same words.
      state.log.write(message_.attempts == 0 ? runtime::LogLevel::warning : runtime::LogLevel::debug, "message will be retried",
                      {{"id", message_.id}, {"action", message_.action}, {"reason", how_.reason}, {"detail", detail()}, {"attempts", message_.counted() + 1},
                       {"trace", message_.traceparent}});
      break;
    case Kind::dead:
      state.metrics.dead_lettered.add();
      state.dead.fetch_add(1);
      state.log.error("message dead-lettered", {{"id", message_.id}, {"action", message_.action}, {"reason", how_.reason}, {"detail", detail()},
                                               {"attempts", message_.counted() + 1}, {"trace", message_.traceparent}});
      break;
    case Kind::released: break;
  }
  if (reported == Kind::stored || how_.kind == Kind::refused || reported == Kind::dead) state.waiters.answer(message_.seq, result_);
  consumer_.settled(message_);
}

/// The message keeps its place in flight until its end is on the disk.
asio::awaitable<void> Consumer::SettleOp::again(Consumer* consumer, Message message, Settlement how, Result<Reply> result) {
  asio::steady_timer pause(consumer->scope_.executor(), kDiskPause);
  boost::system::error_code ignored;
  co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  consumer->settle(std::move(message), std::move(how), std::move(result));
}

Consumer::Consumer(QueueState& state, core::Handler& handler)
    : state_(state), scope_(state.shards.executor(0), "queue consumer", state.log), timer_(scope_.executor()),
      drained_(scope_.executor()) {
  const auto count = std::min<std::int64_t>(state.shards.size(), state.options.concurrency);
  for (std::int64_t i = 0; i < count; ++i) {
    const auto slots = state.options.concurrency / count + (i < state.options.concurrency % count ? 1 : 0);
    workers_.push_back(std::make_unique<Worker>(state, *this, handler, static_cast<unsigned>(i), slots));
  }
}

Consumer::~Consumer() = default;

void Consumer::start() {
  asio::post(scope_.executor(), [this] { scope_.spawn(run()); });
}

/// Recovers what a process that died had in hand, then looks for retries when they are due.
asio::awaitable<void> Consumer::run() {
  while (!stopping_) {
    if (!ready_) {
      auto recovered = co_await state_.writes.call<Ledger>(
          [now = state_.now_micros()](Connection& c, QueueTable& table) -> Result<Ledger> {
            FLEXI_TRY(table.recover(c, now));
            FLEXI_TRY(table.flush(c));
            return QueueTable::ledger(c);
          },
          false);
      if (stopping_) break;
      ready_ = recovered.has_value();
      if (ready_)
        for (auto& line : recovered.value().lines)
          if (line.in_flight + line.dead_lettered > 0) lanes_[line.action].caught_up = line.in_flight == 0;
    }
    // Each time anew: a time that has passed would end every further wait at once. A fetch sets a nearer one.
    timer_.expires_after(ready_ ? std::chrono::hours(24) : std::chrono::duration_cast<asio::steady_timer::duration>(kDiskPause));
    for (auto& [action, lane] : lanes_) lane.fresh |= std::exchange(lane.next_due, std::nullopt).has_value();
    pump();
    boost::system::error_code woken;
    co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    if (woken && !stopping_) {  // moved: wait for the new time without a fetch
      while (woken && !stopping_) co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    }
  }
}

void Consumer::wake(const WokenActions& actions) {
  for (auto& action : actions) {
    if (!action.empty()) lanes_[action].fresh = true;
    else
      for (auto& [name, lane] : lanes_) lane.fresh = true;
  }
  pump();
}

void Consumer::pump() {
  if (stopping_ || fetching_ || !ready_) return;
  std::vector<FetchRequest> requests;
  for (auto& [action, lane] : lanes_) {
    const auto room = state_.options.prefetch - lane.in_flight;
    // Small fetches cost a commit each like big ones.
    if (!lane.fresh || room <= 0 || (lane.in_flight > 0 && room * 4 < state_.options.prefetch)) continue;
    lane.fresh = false;
    requests.push_back({action, lane.caught_up, lane.cursor, room, state_.now_micros(), isolated_in_flight_});
  }
  if (requests.empty()) return;
  fetching_ = true;
  state_.writes.submit(std::make_unique<FetchOp>(*this, std::move(requests)));
}

void Consumer::fetched(const std::vector<FetchRequest>& requests, std::vector<Fetched> results) {
  fetching_ = false;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    auto& lane = lanes_[requests[i].action];
    lane.caught_up = !results.empty() && !results[i].more;
    if (results.empty()) lane.next_due = state_.now_micros() + std::chrono::microseconds(kDiskPause).count();
    else accept(lane, std::move(results[i]));
  }
  set_timer();
  if (in_flight_ == 0) drained_.cancel();
  if (!results.empty()) pump();
}

void Consumer::set_timer() {
  std::optional<std::int64_t> due;
  for (auto& [action, lane] : lanes_)
    if (lane.next_due && (!due || lane.next_due < due)) due = lane.next_due;
  if (!due) return;
  const auto pause = std::chrono::microseconds(*due - state_.now_micros());
  timer_.expires_after(std::clamp<std::chrono::microseconds>(pause, {}, std::chrono::hours(24)));
}

void Consumer::accept(Lane& lane, Fetched f) {
  lane.cursor = f.cursor;
  for (auto& m : f.expired) {
    state_.metrics.expired.add();
    state_.forget(m);
    state_.waiters.answer(m.seq, runtime::cancelled_error(core::Sent::no));
  }
  for (auto& m : f.poison) {
    state_.metrics.dead_lettered.add();
    state_.dead.fetch_add(1);
    state_.log.error("message dead-lettered", {{"id", m.id}, {"action", m.action}, {"reason", "the process crashed repeatedly while handling it"}});
  }
  lane.fresh |= f.more;
  lane.next_due = f.next_due;
  lane.in_flight += std::ssize(f.messages);
  in_flight_ += static_cast<std::int64_t>(f.messages.size());
  for (auto& m : f.messages) isolated_in_flight_ |= m.isolated;
  distribute(std::move(f.messages));
}

void Consumer::distribute(std::vector<Message> messages) {
  if (messages.empty()) return;
  std::vector<std::vector<Message>> shares(workers_.size());
  for (auto& m : messages) {
    // One thread hands over all of these, oldest first.
    const auto worker = is_delivery(m.action) ? std::hash<std::string>()(m.action) : next_worker_++;
    shares[worker % shares.size()].push_back(std::move(m));
  }
  for (std::size_t i = 0; i < shares.size(); ++i)
    if (!shares[i].empty()) workers_[i]->add(std::move(shares[i]));
}

Settlement Consumer::judge(const Message& m, const Error& error) {
  const auto options = state_.options_of(m.action);
  Settlement how;
  how.reason = std::string(core::to_string(error.kind)) + ": " + error.message;
  if (may_heal(error.kind) && m.counted() + 1 < options.max_attempts) {
    how.kind = Settlement::Kind::retry;
    auto pause = back_off(options, m.attempts + 1, random_part());
    if (error.retry_after) pause = std::max(pause, std::min(*error.retry_after, options.max_retry_delay));
    how.due_at = state_.now_micros() + pause.count() * 1000;
  } else {
    how.kind = Settlement::Kind::dead;
    how.answer = drivers::wire::limited_answer(error.answer, drivers::wire::kMaxStoredAnswerBytes);
  }
  // Its caller is still there and decides what to do about the failure, or has left and was told of one.
  if (m.expires_at && (state_.waiters.has(m.seq) || m.expires_at <= state_.now_micros())) {
    how.if_accepted = how.kind;
    how.kind = Settlement::Kind::refused;
    how.maybe_stored = error.sent == core::Sent::maybe || error.kind == ErrorKind::cancelled || error.kind == ErrorKind::internal;
  }
  return how;
}

void Consumer::finished(Message message, Result<Reply> result) {
  Settlement how;
  how.filtered = result && result.value().filtered;
  if (!result) {
    if (stopping_ && may_heal(result.error().kind)) return released(std::move(message));
    how = judge(message, result.error());
  }
  settle(std::move(message), std::move(how), std::move(result));
}

void Consumer::released(Message message) {
  Settlement how;
  how.kind = Settlement::Kind::released;
  settle(std::move(message), std::move(how), core::unavailable("the service is stopping"));
}

void Consumer::settle(Message message, Settlement how, Result<Reply> result) {
  state_.writes.submit(std::make_unique<SettleOp>(*this, std::move(message), std::move(how), std::move(result)));
}

void Consumer::settled(const Message& message) {
  --lanes_[message.action].in_flight;
  --in_flight_;
  if (message.isolated) {
    isolated_in_flight_ = false;
    for (auto& [action, lane] : lanes_) lane.fresh = true;
  }
  if (in_flight_ == 0) drained_.cancel();
  pump();
}

core::awaitable<Result<Reply>> Consumer::call_transient(core::Request request, core::CallContext context) {
  if (transient_.fetch_add(1) >= state_.options.max_transient) {
    transient_.fetch_sub(1);
    auto error = core::overloaded("too many logins are waiting for the queue");
    error.retry_after = std::chrono::seconds(1);
    co_return error;
  }
  if (stopping_) {
    transient_done();
    co_return core::unavailable("the service is stopping");
  }
  context = context.limited_to(state_.options.max_wait);
  asio::steady_timer timer(co_await asio::this_coro::executor, context.deadline);
  auto late = runtime::cancelled_error(core::Sent::maybe);
  auto start = [this, &timer, &request, context, late](std::shared_ptr<runtime::Completion<Reply>> completion) {
    timer.async_wait([weak = std::weak_ptr(completion), late](boost::system::error_code ec) {
      if (auto waiting = weak.lock(); waiting && !ec) waiting->resolve(late);
    });
    request.via = core::Via::amqp;
    request.ack = core::Ack::stored;
    workers_[next_worker_++ % workers_.size()]->add(TransientCall{std::move(request), context, std::move(completion), shared_from_this()});
  };
  co_return co_await runtime::wait_for_completion<Reply>(std::move(start), late);
}

void Consumer::transient_done() {
  if (transient_.fetch_sub(1) == 1 && stopping_) asio::post(scope_.executor(), [self = shared_from_this()] { self->drained_.cancel(); });
}

asio::awaitable<void> Consumer::drained(std::chrono::steady_clock::time_point until) {
  while ((in_flight_ > 0 || fetching_ || transient_ > 0) && std::chrono::steady_clock::now() < until) {
    drained_.expires_at(until);
    boost::system::error_code ignored;
    co_await drained_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

asio::awaitable<void> Consumer::stop(core::StopOptions options) {
  stopping_ = true;
  timer_.cancel();
  for (auto& worker : workers_) asio::post(worker->executor(), [w = worker.get()] { w->drop_queued(); });
  co_await drained(std::chrono::steady_clock::now() + options.grace);
  for (auto& worker : workers_) asio::post(worker->executor(), [w = worker.get()] { w->cancel_running(); });
  scope_.cancel();
  co_await drained(std::chrono::steady_clock::time_point::max());
  for (auto& worker : workers_) co_await asio::co_spawn(worker->executor(), worker->end(), asio::use_awaitable);
  co_await scope_.join();
  auto released = co_await state_.writes.call<bool>(
      [now = state_.now_micros()](Connection& c, QueueTable& table) -> Result<bool> {
        FLEXI_TRY(table.release_all(c, now));
        return true;
      },
      false);
  if (!released) state_.log.warning("the queue was not cleaned up at shutdown; the next start will do that", {{"detail", released.error().detail}});
  auto gone = core::unavailable("the service is stopping");
  gone.sent = core::Sent::maybe;
  state_.waiters.answer_all(gone);
}

}  // namespace flexi::queues::embedded
