// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/sequencer.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <vector>

#include "drivers/wire/content.hpp"

namespace flexi::queues::rabbitmq {

namespace {
constexpr std::chrono::milliseconds kMaxConnectorRetryDelay{5000};
/// A connector limits the time of its own calls. Abandoning one would not stop it, and the retry would repeat its
/// records.
constexpr std::chrono::seconds kConnectorGrace = std::chrono::hours(24 * 365);
}  // namespace

std::optional<std::string> Sequencer::sequence_of(const Message& message) const {
  if (work_.order == Order::total) return std::string();
  auto key = drivers::wire::key_of(core::Json{message.body});
  return key.empty() ? std::nullopt : std::optional(std::move(key));
}

void Sequencer::add(std::string name, Taken taken) {
  count_attempts(taken);
  taken.told = !taken.message.reply_to.empty();
  const auto [entry, is_new] = sequences_.try_emplace(std::move(name));
  entry->second.messages.push_back(std::move(taken));
  if (is_new) ready_.push_back(entry);
}

void Sequencer::dispatch() {
  while (!ready_.empty() && rounds_ < consumer_.shared().options.concurrency) {
    const auto entry = ready_.front();
    ready_.pop_front();
    ++rounds_;
    consumer_.scope_.spawn(run(entry));
  }
}

void Sequencer::cancel_running() {
  for (auto& running : std::vector(attempts_.begin(), attempts_.end())) running->cancel();
}

core::awaitable<void> Sequencer::run(Sequences::iterator entry) {
  // Prevents dispatch() from recursing through rounds that end without suspending.
  co_await boost::asio::post(consumer_.scope_.executor(), boost::asio::use_awaitable);
  auto& sequence = entry->second;
  if (!consumer_.hard_) co_await run_round(sequence);
  --rounds_;
  if (sequence.retry_in && !consumer_.stopping()) {
    dispatch();
    co_await consumer_.pause(*sequence.retry_in);
  }
  if (consumer_.hard_ || (sequence.retry_in && consumer_.stopping()))
    for (auto& taken : std::exchange(sequence.messages, {})) consumer_.leave(taken);
  if (sequence.messages.empty()) sequences_.erase(entry);
  else ready_.push_back(entry);
  dispatch();
}

core::awaitable<void> Sequencer::run_round(Sequence& sequence) {
  sequence.retry_in.reset();
  runtime::TaskScope round(consumer_.scope_.executor(), "RabbitMQ consumer", consumer_.shared().log);
  auto next = sequence.messages.begin();
  for (auto left = work_.order == Order::total ? sequence.messages.size() : 1; left > 0; --left)
    round.spawn(attempt(sequence, next++));
  co_await round.join();
  update_stalled(sequence);
}

core::awaitable<void> Sequencer::attempt(Sequence& sequence, Position taken) {
  if (is_expired(taken->message, now_micros())) {
    consumer_.shared().events.count({EventKind::expired, work_.action, taken->message.message_id});
    consumer_.done(*taken);
    sequence.messages.erase(taken);
    co_return;
  }
  auto job = consumer_.read_(work_, taken->message);
  if (!job) co_return settle(sequence, taken, job.error());
  const bool connector = work_.order == Order::total;
  const auto call = std::make_shared<runtime::Attempt>(consumer_.scope_.executor());
  attempts_.insert(call);
  auto result = co_await call->run(handler_, std::move(job.value().request), std::move(job.value().context),
                                   connector ? kConnectorGrace : std::chrono::seconds(0));
  attempts_.erase(call);
  // A connector's unknown outcome is not the message's fault. It counts only against a limit that the action sets
  // itself.
  if (!result && connector && result.error().kind == core::ErrorKind::unavailable && explicit_retries().attempts == 0)
    result.error().declined = true;
  settle(sequence, taken, std::move(result));
}

void Sequencer::settle(Sequence& sequence, Position taken, core::Result<core::Reply> result) {
  if (result || !retries_in_place(*taken, result.error())) {
    consumer_.settle(std::move(*taken), std::move(result));
    sequence.messages.erase(taken);
    return;
  }
  const auto& error = result.error();
  if (!sequence.retry_in) {
    sequence.retry_in = retry_delay(*taken, error);
    consumer_.shared().log.write(sequence.stalled ? runtime::LogLevel::debug : runtime::LogLevel::warning,
                                 "message is retried in place",
                                 {{"action", work_.action},
                                  {"id", taken->message.message_id},
                                  {"reason", error.message},
                                  {"detail", error.detail}});
  }
  consumer_.shared().events.count({EventKind::retried, work_.action, taken->message.message_id, error.message});
  ++taken->attempt;
  if (core::is_untaken(error)) ++taken->untaken;
}

bool Sequencer::retries_in_place(const Taken& taken, const core::Error& error) const {
  if (taken.told || !may_heal(error.kind)) return false;
  if (consumer_.stopping()) return true;
  const auto& options = consumer_.shared().options;
  if (work_.delays.empty() ||
      (!core::is_untaken(error) && taken.attempt - taken.untaken >= options.max_attempts_of(work_.action)))
    return false;
  const auto returns = taken.message.number("x-delivery-count").value_or(0);
  if (returns == 0 || returns + 1 < options.delivery_limit) return true;
  consumer_.shared().log.warning("message is close to amqp.delivery_limit and is retried out of order",
                                 {{"action", work_.action}, {"id", taken.message.message_id}});
  return false;
}

std::chrono::milliseconds Sequencer::retry_delay(const Taken& taken, const core::Error& error) const {
  auto delay = work_.delays.empty()
                   ? std::chrono::milliseconds(0)
                   : work_.delays[std::min(static_cast<std::size_t>(taken.attempt), work_.delays.size()) - 1];
  if (error.retry_after && !work_.delays.empty())
    delay = std::max(delay, std::min(*error.retry_after, work_.delays.back()));
  const auto own = explicit_retries();
  const bool capped = work_.order == Order::total && own.first.count() == 0 && own.longest.count() == 0;
  return capped ? std::min(delay, kMaxConnectorRetryDelay) : delay;
}

AmqpOptions::Retries Sequencer::explicit_retries() const {
  const auto& all = consumer_.shared().options.retries;
  const auto found = all.find(std::string_view(work_.action).substr(0, work_.action.find('@')));
  return found == all.end() ? AmqpOptions::Retries{} : found->second;
}

void Sequencer::update_stalled(Sequence& sequence) {
  const bool failed = sequence.retry_in.has_value();
  if (std::exchange(sequence.stalled, failed) == failed) return;
  stalled_ += failed ? 1 : -1;
  if (stalled_ == 0) consumer_.resume_suspended(work_);
}

}  // namespace flexi::queues::rabbitmq
