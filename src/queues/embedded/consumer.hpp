// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <random>

#include "core/transport.hpp"
#include "queues/embedded/queue_state.hpp"

namespace flexi::queues::embedded {

class Consumer;

/// A log-in on its way: in memory only, never on disk, never in a log.
struct TransientCall {
  core::Request request;
  core::CallContext context;
  std::shared_ptr<runtime::Completion<core::Reply>> completion;
  std::shared_ptr<Consumer> owner;  ///< lives as long as the call
};

/// The pause before attempt `failures + 1`.
/// @param random 0 to 1
std::chrono::milliseconds back_off(const QueueOptions& options, std::int64_t failures, double random);

class Worker;

/// Fetches in batches, hands the messages to a worker on each shard, and settles what comes back.
/// Lifetime/threads: on shard 0 except where told otherwise; stop() before it is destroyed
class Consumer : public std::enable_shared_from_this<Consumer> {
 public:
  Consumer(QueueState& state, core::Handler& handler);
  ~Consumer();

  /// Any thread.
  void start();
  /// Something new may be there.
  void wake(const WokenActions& actions);
  boost::asio::awaitable<void> stop(core::StopOptions options);

  /// Any thread.
  core::awaitable<core::Result<core::Reply>> call_transient(core::Request request, core::CallContext context);
  /// Any thread: what became of a message.
  void finished(Message message, core::Result<core::Reply> result);
  void released(Message message);
  void transient_done();
  bool stopping() const { return stopping_.load(); }

 private:
  /// The progress of one action. Each has its own prefetch limit.
  struct Lane {
    std::int64_t cursor = 0, in_flight = 0;
    bool fresh = true;      ///< there may be something to fetch
    bool caught_up = true;  ///< FetchRequest::caught_up
    std::optional<std::int64_t> next_due{};
  };
  class FetchOp;
  class SettleOp;
  boost::asio::awaitable<void> run();
  void pump();
  /// @param results one for each request; none if the transaction failed
  void fetched(const std::vector<FetchRequest>& requests, std::vector<Fetched> results);
  void accept(Lane& lane, Fetched fetched);
  void set_timer();
  void distribute(std::vector<Message> messages);
  void settle(Message message, Settlement how, core::Result<core::Reply> result);
  void settled(const Message& message);
  Settlement judge(const Message& message, const core::Error& error);
  boost::asio::awaitable<void> drained(std::chrono::steady_clock::time_point until);

  QueueState& state_;
  std::vector<std::unique_ptr<Worker>> workers_;
  runtime::TaskScope scope_;
  boost::asio::steady_timer timer_;    ///< the next retry
  boost::asio::steady_timer drained_;  ///< cancelled when nothing is in flight
  std::atomic<bool> stopping_{false};
  std::atomic<unsigned> next_worker_{0};
  std::atomic<std::int64_t> transient_{0};
  bool ready_ = false;     ///< recovery is done
  bool fetching_ = false;
  std::int64_t in_flight_ = 0;
  bool isolated_in_flight_ = false;
  std::map<std::string, Lane> lanes_;
};

}  // namespace flexi::queues::embedded
