// SPDX-License-Identifier: Apache-2.0
// Publishes batches with confirms, at least once.
//
// Invariants: one round of publications is unconfirmed at a time. A round that outlasts deliver() stays on its
//   connection, and the next call waits for it instead of publishing it again. On a new channel and after a failure,
//   records go one at a time, so a failure that persists repeats one record per attempt and lets none overtake it.
// Recovery: RabbitMQ cannot recognise duplicates. A crash or a lost connection repeats at most one batch, under the
// same ids.

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/amqp/amqp.hpp"
#include "connectors/amqp/blocking_channel.hpp"
#include "connectors/amqp/confirms.hpp"
#include "connectors/amqp/properties.hpp"
#include "core/destination_traits.hpp"
#include "core/diagnostics.hpp"
#include "drivers/amqp/refusals.hpp"
#include "runtime/policies/backoff.hpp"

namespace flexi::connectors::amqp {

using core::Result;
using Outcome = Confirms::Outcome;

namespace {

constexpr std::int64_t kMaxRepeats = 2'048;
/// The rest is for closing the connection.
constexpr auto kDeliveryTimeout = core::Destination::kTimeout - std::chrono::milliseconds(700);
constexpr std::chrono::seconds kLastRoundStart{2};
/// There are no heartbeats, so a connection that is silent for this long is replaced: while idle, awaiting confirms, or
/// blocked by an alarm.
constexpr std::chrono::seconds kIdleTimeout{60}, kConfirmTimeout{30}, kBlockedTimeout{600};
constexpr std::size_t kWriteBytes = 32 << 10;
/// A full queue accepts some publications of a round and refuses others, which reorders them. Rounds resume after this
/// many confirms in a row.
constexpr std::size_t kSinglesAfterRefusal = 256;
/// Each attempt puts another copy into the exchange's other queues.
constexpr runtime::policies::Backoff kExchangeBackoff{.first = std::chrono::seconds(5),
                                                      .longest = std::chrono::seconds(60)};

core::Error maybe_sent(core::Error error) {
  error.sent = core::Sent::maybe;
  return error;
}

class ExchangeDestination final : public core::Destination, public core::IdleResources {
 public:
  ExchangeDestination(Address address, std::size_t max_in_flight)
      : address_(std::move(address)), max_in_flight_(max_in_flight), channel_(address_, confirms_) {}

  std::size_t max_batch_records() const override { return max_in_flight_; }
  Result<std::string> probe() override { return BlockingChannel::probe(address_); }

  Result<void> deliver(const core::Delivery& delivery) override {
    const auto started = Clock::now(), deadline = started + kDeliveryTimeout;
    if (started < retry_at_) return queue_full();
    FLEXI_TRY(finish_late_round(deadline));
    for (auto& outgoing : delivery.records)
      if (const auto found = stored_late_.find(outgoing.id); found != stored_late_.end()) {
        outgoing.stored = true;
        stored_late_.erase(found);
      }
    for (auto rest = delivery.records;;) {
      while (!rest.empty() && rest.front().finished()) rest = rest.subspan(1);
      if (rest.empty() || (rest.size() < delivery.records.size() && Clock::now() > started + kLastRoundStart))
        return core::ok();
      FLEXI_TRY(connect(deadline));
      publish_round(rest);
      const bool over = wait(deadline);
      for (std::size_t i = 0; i < round_.size(); ++i) apply(confirms_.outcome(i), *round_[i]);
      if (!over) return maybe_sent(not_confirming());
      FLEXI_TRY(end_round());
    }
  }

  void release() override {
    if (confirms_.size() == 0) channel_.close();
  }

 private:
  Result<void> connect(Clock::time_point deadline) {
    channel_.poll({});  // notices a connection that was closed between calls
    if (Clock::now() - progress_at_ > kIdleTimeout) channel_.close();
    if (!channel_.is_open()) {
      const auto in_time = [deadline] { return Clock::now() < deadline; };
      FLEXI_TRY(channel_.open(in_time));
      confirms_.begin_channel();
      amqp_confirm_select_t select{};
      FLEXI_TRY(channel_.call(AMQP_CONFIRM_SELECT_METHOD, &select, in_time));
      singles_ = std::max<std::size_t>(singles_, 1);
    }
    if (is_blocked()) return not_confirming();
    return core::ok();
  }

  std::string_view routing_key(const core::Outgoing& outgoing) const {
    if (!address_.queue.empty()) return address_.queue;
    if (!outgoing.target.empty()) return outgoing.target;
    return address_.key.empty() ? outgoing.record.key_bytes() : address_.key;
  }

  void publish_round(std::span<core::Outgoing> records) {
    round_.clear();
    progress_at_ = Clock::now();
    auto& connection = channel_.connection();
    auto write_at = kWriteBytes;
    for (auto& outgoing : records) {
      if (outgoing.finished()) continue;
      // An oversized message closes the channel, and the confirms of the messages before it would be lost.
      const bool alone = singles_ > 0 || outgoing.record.value_bytes().size() > safe_body_bytes_;
      if (!channel_.is_open() || (alone && !round_.empty())) return;
      if (auto published = publish(outgoing); !published) outgoing.reject(std::move(published).error());
      else if (alone) return;
      if (connection.buffered() < write_at) continue;
      channel_.poll({});  // RabbitMQ starts on these while the rest is encoded
      write_at = connection.buffered() + kWriteBytes;
    }
  }

  Result<void> publish(core::Outgoing& outgoing) {
    FLEXI_TRY(auto properties, encoder_.properties_of(outgoing));
    FLEXI_TRY(channel_.connection().publish(BlockingChannel::kNumber, address_.exchange, routing_key(outgoing), true,
                                            properties, outgoing.record.value_bytes()));
    confirms_.add(outgoing.id);
    round_.push_back(&outgoing);
    return core::ok();
  }

  /// @return whether the round is over: answered, or lost with its channel
  bool wait(Clock::time_point deadline) {
    while (confirms_.unanswered() > 0 && channel_.is_open()) {
      const auto unanswered = confirms_.unanswered();
      const bool was_blocked = is_blocked();
      channel_.poll(std::chrono::milliseconds(100));
      const auto now = Clock::now();
      if (confirms_.unanswered() < unanswered || was_blocked != is_blocked()) progress_at_ = now;
      if (now - progress_at_ > (is_blocked() ? kBlockedTimeout : kConfirmTimeout)) channel_.close();
      else if (now >= deadline || is_blocked()) break;
    }
    return confirms_.unanswered() == 0 || !channel_.is_open();
  }

  void apply(Outcome outcome, core::Outgoing& outgoing) {
    if (outcome == Outcome::stored) {
      outgoing.stored = true;
      safe_body_bytes_ = std::max(safe_body_bytes_, outgoing.record.value_bytes().size());
    } else if (outcome == Outcome::unroutable && address_.queue.empty()) {
      outgoing.reject(core::not_found(address_.name + ": no queue is bound for the key \"" +
                                      std::string(routing_key(outgoing)) + "\": bind one to the exchange \"" +
                                      address_.exchange + "\", and replay the message"));
    }
  }

  Result<void> finish_late_round(Clock::time_point deadline) {
    if (confirms_.size() == 0) return core::ok();
    round_.clear();
    if (!wait(deadline)) return not_confirming();
    stored_late_.clear();
    for (std::size_t i = 0; i < confirms_.size(); ++i)
      if (confirms_.outcome(i) == Outcome::stored) stored_late_.emplace(confirms_.id(i));
    return end_round();
  }

  Result<void> end_round() {
    const auto published = confirms_.size(), unanswered = confirms_.unanswered();
    bool refused = false, unroutable = false;
    for (std::size_t i = 0; i < published; ++i) {
      if (refused && confirms_.outcome(i) == Outcome::stored)
        diagnostics().report("order-changed"_code, "later messages have overtaken one that a full queue refused",
                             "to keep the order, add max_in_flight=1");
      refused |= confirms_.outcome(i) == Outcome::refused;
      unroutable |= confirms_.outcome(i) == Outcome::unroutable;
    }
    confirms_.end_round();
    if (unanswered > 0 || (published == 0 && !channel_.is_open())) return on_channel_lost(published);
    if (refused) {
      singles_ = kSinglesAfterRefusal;
      if (address_.queue.empty()) retry_at_ = Clock::now() + kExchangeBackoff.delay(++refusals_);
      return queue_full();
    }
    if (unroutable && !address_.queue.empty()) {
      singles_ = 1;
      return address_.missing();
    }
    refusals_ = 0;
    singles_ -= std::min(singles_, published);
    return core::ok();
  }

  Result<void> on_channel_lost(std::size_t published) {
    const auto& refusal = confirms_.refusal();
    if (!refusal) return maybe_sent(core::unavailable(address_.name + ": the connection to RabbitMQ was lost"));
    if (refusal->code == AMQP_NOT_FOUND) return address_.missing();
    if (refusal->code == AMQP_ACCESS_REFUSED)
      return core::permission_denied(address_.name + ": this user has no write permission", refusal->text);
    if (refusal->code != AMQP_PRECONDITION_FAILED || published == 0)
      return maybe_sent(core::unavailable(address_.name + ": RabbitMQ closed the channel: " + refusal->text));

    // RabbitMQ does not say which message it refused, so that message must fail by itself.
    const auto max_bytes = drivers::amqp::max_message_size_of(*refusal);
    if (max_bytes) safe_body_bytes_ = *max_bytes;
    else singles_ = std::max(singles_, published);
    if (round_.size() == 1)
      round_.front()->reject(max_bytes
                                 ? drivers::amqp::larger_than(*max_bytes)
                                 : core::invalid_argument(address_.name + " refuses the message: " + refusal->text));
    return core::ok();
  }

  bool is_blocked() { return !channel_.connection().blocked().empty(); }

  core::Error not_confirming() {
    return core::unavailable(address_.name +
                             (is_blocked() ? ": RabbitMQ is not accepting messages: " + channel_.connection().blocked()
                                           : " did not confirm in time"));
  }

  core::Error queue_full() const {
    auto error = core::unavailable(address_.name + ": RabbitMQ refused the message: its queue may be full");
    if (const auto now = Clock::now(); now < retry_at_)
      error.retry_after = std::chrono::ceil<std::chrono::milliseconds>(retry_at_ - now);
    return error;
  }

  const Address address_;
  const std::size_t max_in_flight_;
  PropertyEncoder encoder_;
  Confirms confirms_;
  std::vector<core::Outgoing*> round_;              ///< parallel to `confirms_`; empty for a round of an earlier call
  std::set<std::string, std::less<>> stored_late_;  ///< confirmed after their call had returned
  std::size_t singles_ = 0;                         ///< how many of the next records go one at a time
  std::size_t safe_body_bytes_ = 64 << 10;          ///< assumed or known to be within the broker's max_message_size
  std::int64_t refusals_ = 0;                       ///< in a row
  Clock::time_point progress_at_{}, retry_at_{};
  BlockingChannel channel_;  ///< last, because closing it calls back
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  auto max_in_flight = kMaxRepeats;
  FLEXI_TRY(auto address, Address::parse(to, [&max_in_flight](runtime::OptionVisitor& v, Address& parsed) {
              v.field("queue", parsed.queue, "The queue to publish to");
              v.field("exchange", parsed.exchange, "The exchange to publish to, instead of a queue");
              v.field("key", parsed.key, "The routing key for the exchange; empty: each message's key");
              v.field("max_in_flight", max_in_flight,
                      "How many messages may be unconfirmed, and repeated after a crash",
                      {.least = 1, .most = kMaxRepeats});
            }));
  if (address.queue.empty() == address.exchange.empty() || (!address.queue.empty() && !address.key.empty()))
    return to.wrong("must name a queue, or an exchange: write amqp://user:password@host/vhost?queue=orders, or "
                    "?exchange=erp&key=orders.new");
  address.connection.heartbeat = {};  // the event loop does not run between deliveries
  return std::unique_ptr<core::Destination>(
      std::make_unique<ExchangeDestination>(std::move(address), static_cast<std::size_t>(max_in_flight)));
}

}  // namespace flexi::connectors::amqp
