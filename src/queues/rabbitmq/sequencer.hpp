// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the order of a destination's queue.
//
// Invariants:
// - Messages form sequences: one for an ordered connector, one per key for a webhook or service.
// - A sequence has one round of calls in flight: all its messages for a connector (whose client stores a prefix of
// calls that start together),
//   otherwise only the first. The next round starts when every call has returned.
// - A message that fails stays unacknowledged and keeps its place, until it is delivered or becomes a dead letter.
//
// Recovery: messages stay here when their channel is lost, and Runs matches the redeliveries with them. After a
// restart, RabbitMQ redelivers them from the head of the queue. Each return counts towards the queue's delivery limit,
// so a failing message that is close to the limit goes through a retry queue, which resets the count: it loses its
// place rather than become a dead letter.

#include <chrono>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "queues/rabbitmq/consumer.hpp"

namespace flexi::queues::rabbitmq {

/// Lifetime/threads: part of its Consumer, and on its executor
class Sequencer {
 public:
  Sequencer(Consumer& consumer, core::Handler& handler, const WorkQueue& work)
      : consumer_(consumer), handler_(handler), work_(work) {}

  /// The name of a message's sequence; none if its order does not matter.
  std::optional<std::string> sequence_of(const Message& message) const;
  void add(std::string name, Taken taken);
  /// Starts rounds, up to the concurrency limit.
  void dispatch();
  void cancel_running();
  /// Whether the last round of any sequence failed.
  bool stalled() const { return stalled_ > 0; }

 private:
  struct Sequence {
    std::list<Taken> messages;
    std::optional<std::chrono::milliseconds> retry_in;  ///< set by the first failure of a round
    bool stalled = false;
  };
  using Sequences = std::map<std::string, Sequence>;
  using Position = std::list<Taken>::iterator;

  core::awaitable<void> run(Sequences::iterator entry);
  core::awaitable<void> run_round(Sequence& sequence);
  core::awaitable<void> attempt(Sequence& sequence, Position taken);
  void settle(Sequence& sequence, Position taken, core::Result<core::Reply> result);
  bool retries_in_place(const Taken& taken, const core::Error& error) const;
  std::chrono::milliseconds retry_delay(const Taken& taken, const core::Error& error) const;
  AmqpOptions::Retries explicit_retries() const;
  void update_stalled(Sequence& sequence);

  Consumer& consumer_;
  core::Handler& handler_;
  const WorkQueue& work_;
  Sequences sequences_;  ///< each is in ready_, or has a coroutine in run()
  std::deque<Sequences::iterator> ready_;
  std::set<std::shared_ptr<runtime::Attempt>> attempts_;
  std::int64_t rounds_ = 0, stalled_ = 0;
};

}  // namespace flexi::queues::rabbitmq
