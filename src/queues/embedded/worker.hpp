// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>

#include "queues/embedded/consumer.hpp"
#include "runtime/async/attempt.hpp"

namespace flexi::queues::embedded {

/// The consumer's hands on one shard: up to `slots` coroutines per action, each of which handles one message after the other, and one
/// more for each log-in.
/// Lifetime/threads: add() from any thread; the rest on its shard
class Worker {
 public:
  Worker(QueueState& state, Consumer& consumer, core::Handler& handler, unsigned shard, std::int64_t slots);

  /// @param messages of one action
  void add(std::vector<Message> messages);
  void add(TransientCall call);
  /// What has not begun goes back.
  void drop_queued();
  void cancel_running();
  /// Ends the idle coroutines and joins.
  boost::asio::awaitable<void> end();
  const boost::asio::any_io_executor& executor() const { return executor_; }

 private:
  struct Slot {
    explicit Slot(const boost::asio::any_io_executor& executor) : wake(executor), attempt(std::make_shared<runtime::Attempt>(executor)) {}
    boost::asio::steady_timer wake;
    const std::shared_ptr<runtime::Attempt> attempt;
  };
  /// The slots and waiting messages of one action. Slots are created on demand.
  struct Pool {
    std::size_t size = 0;
    std::vector<Slot*> idle;
    std::deque<Message> messages;
  };
  boost::asio::awaitable<void> run(Pool& pool, std::shared_ptr<Slot> slot);
  boost::asio::awaitable<void> handle(std::shared_ptr<Slot> slot, Message message);
  boost::asio::awaitable<void> handle(std::shared_ptr<runtime::Attempt> attempt, TransientCall call);
  void refuse(TransientCall call);
  void wake(Pool& pool, std::size_t count);

  QueueState& state_;
  Consumer& consumer_;
  core::Handler& handler_;
  boost::asio::any_io_executor executor_;
  runtime::TaskScope scope_;
  std::vector<std::shared_ptr<Slot>> slots_;
  const std::size_t slots_per_action_;
  std::map<std::string, Pool> pools_;
  std::set<std::shared_ptr<runtime::Attempt>> calls_;  ///< log-ins that run
  bool ending_ = false;
};

}  // namespace flexi::queues::embedded
