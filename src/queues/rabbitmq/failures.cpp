// SPDX-License-Identifier: Apache-2.0
// What the consumer does with a message that was not handled, and whose caller was not told so.
#include <boost/asio/redirect_error.hpp>

#include "queues/rabbitmq/consumer.hpp"
#include "runtime/policies/backoff.hpp"

namespace flexi::queues::rabbitmq {

namespace asio = boost::asio;
using Clock = core::CallContext::Clock;

namespace {
constexpr int kAsideGrowth = 10;  ///< the longest pause before a message is put aside again is so many times the first
constexpr auto kAsideTime = std::chrono::seconds(10);
/// The jitter: a retry queue's messages are tried again after so much of its delay at the earliest.
constexpr double kLeastOfDelay = 0.8;

std::string reason_of(const core::Error& error) {
  return std::string(core::to_string(error.kind)) + ": " + error.message;
}
}  // namespace

/// Nobody was told, so it must not be lost.
void Consumer::fail(Taken taken, core::Error error) {
  if (stopping_ && may_heal(error.kind)) return leave(taken);
  // Only its beginning was kept: RabbitMQ itself moves the whole.
  if (taken.message.truncated()) return bury(taken, error);
  scope_.spawn(put_aside(std::move(taken), std::move(error)));
}

/// The message for where it goes now that an attempt has failed.
Publication Consumer::aside(const Taken& taken, const core::Error& error, bool& dead) {
  Publication p;
  const auto& work = *taken.work;
  const auto& o = shared_->options;
  const auto untaken = taken.untaken + (core::is_untaken(error) ? 1 : 0);
  dead = !may_heal(error.kind) ||
         (!core::is_untaken(error) && taken.attempt - untaken >= o.max_attempts_of(work.action)) || work.retry.empty();
  p.deadline = Clock::now() + kAsideTime;
  p.counted = false;
  if (dead) {
    p.exchange = shared_->topology.dead_exchange();
    p.routing_key = work.queue;
    p.message = for_dead_letter(work.action, taken.message, error, std::max<std::int64_t>(taken.attempt - untaken, 1));
    return p;
  }
  auto step = std::min(static_cast<std::size_t>(taken.attempt), work.retry.size()) - 1;
  const auto wanted = error.retry_after.value_or(std::chrono::milliseconds(0));
  while (step + 1 < work.retry.size() && work.delays[step] < wanted) ++step;
  p.routing_key = work.retry[step];
  p.message = for_retry(taken.message, error, taken.attempt);
  p.message.set(headers::kUntaken, untaken);
  // RabbitMQ expires only what is at the queue's head. Who came earlier is due within the same delay, so nobody waits
  // for longer than it.
  const auto delay = work.delays[step].count();
  const auto least =
      std::min(delay, std::max<std::int64_t>({static_cast<std::int64_t>(static_cast<double>(delay) * kLeastOfDelay),
                                              wanted.count(), 1}));
  p.message.expiration = std::to_string(std::uniform_int_distribution<std::int64_t>(least, delay)(random_));
  return p;
}

/// Confirmed first, acknowledged then: at no time is the message nowhere. Until then it stays unacknowledged, and
/// `prefetch` bounds how many do: given back it would only be delivered and handled again, and be buried by its queue's
/// delivery limit.
core::awaitable<void> Consumer::put_aside(Taken taken, core::Error error) {
  co_await asio::this_coro::throw_if_cancelled(false);
  const auto first = shared_->options.aside_pause;
  const runtime::policies::Backoff backoff{first, kAsideGrowth * first};
  for (std::int64_t failures = 1; !taken.run->lost && !hard_; ++failures) {
    bool dead = false;
    auto result = co_await publisher_.publish(aside(taken, error, dead));
    say_trouble(taken, result ? nullptr : &result.error());
    if (result) {
      if (dead) say_dead(taken, reason_of(error));
      else shared_->events.count({EventKind::retried, taken.work->action, taken.message.message_id, reason_of(error)});
      done(taken);
      co_return flush_acks();
    }
    // This one can never be published with what it would say.
    if (result.error().kind == core::ErrorKind::invalid_argument) co_return bury(taken, error);
    if (stopping_) break;
    co_await pause(backoff.delay(failures));
  }
  if (stopping_) co_return leave(taken);
  end(taken, std::move(error));  // it comes again, and is put aside then
}

/// RabbitMQ moves it into the dead letters, as it is.
void Consumer::bury(const Taken& taken, const core::Error& error) {
  if (!taken.run->lost) {
    connection_->reject(lanes_[taken.lane]->channel, taken.run->tag, false);
    lanes_[taken.lane]->acks.settled(taken.run->tag);
    say_dead(taken, reason_of(error));
    flush_acks();
  }
  end(taken, error);
}

void Consumer::say_dead(const Taken& taken, const std::string& reason) {
  shared_->events.count({EventKind::dead_lettered, taken.work->action, taken.message.message_id, reason});
  shared_->log.error("message dead-lettered",
                     {{"id", taken.message.message_id},
                      {"action", taken.work->action},
                      {"queue", taken.work->queue},
                      {"reason", reason},
                      {"attempts", taken.attempt - taken.untaken}});
}

/// A line when it begins, changes or ends: an alarm concerns all that is in hand, again and again.
void Consumer::say_trouble(const Taken& taken, const core::Error* failure) {
  auto& trouble = lanes_[taken.lane]->trouble;
  if (trouble == (failure ? failure->message : std::string())) return;
  trouble = failure ? failure->message : std::string();
  if (failure)
    shared_->log.warning("failed messages can't be moved to their retry or dead-letter queue yet",
                         {{"queue", taken.work->queue}, {"reason", trouble}, {"detail", failure->detail}});
  else shared_->log.info("failed messages can be moved again", {{"queue", taken.work->queue}});
}

core::awaitable<void> Consumer::pause(std::chrono::milliseconds time) {
  asio::steady_timer timer(scope_.executor(), time);
  pauses_.insert(&timer);
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  pauses_.erase(&timer);
}

}  // namespace flexi::queues::rabbitmq
