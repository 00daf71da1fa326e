// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <random>
#include <set>

#include "core/transport.hpp"
#include "queues/rabbitmq/acks.hpp"
#include "queues/rabbitmq/codec.hpp"
#include "queues/rabbitmq/publisher.hpp"
#include "queues/rabbitmq/rescue.hpp"
#include "queues/rabbitmq/runs.hpp"
#include "runtime/async/attempt.hpp"
#include "runtime/async/shards.hpp"

namespace flexi::queues::rabbitmq {

/// One message in hand.
struct Taken {
  Runs::Handle run{};       ///< the consumer's: which delivery its end is told of
  const WorkQueue* work = nullptr;
  std::size_t lane = 0;     ///< the consumer's, of that queue
  Message message;
  std::int64_t attempt = 1;
  std::int64_t untaken = 0;  ///< attempts before it that nobody took: they don't count towards max_attempts
  bool told = false;        ///< its caller waits for the answer
  bool secret = false;      ///< it holds a password: never kept
};

/// Reads how often it was tried before.
void count_attempts(Taken& taken);

/// Makes a job of a message.
using ReadJob = std::function<core::Result<Job>(const WorkQueue& work, Message& message)>;

class Sequencer;
class Workers;

/// Consumes queues and gives each message to the handler, at most `concurrency` of a queue at a time. A message is
/// acknowledged when its service has it, when it stands, confirmed, in a retry or dead-letter queue, or when its caller
/// waited and was told. Any number of these, in any number of processes, may share the queues.
///
/// A broken connection: what runs goes on and is recognised when it comes again (Runs); what has not begun is let go.
/// Stop: no more deliveries; what is in hand is finished and acknowledged; what does not end in time is cancelled and stays
/// in its queue. A shutdown never dead-letters.
/// Lifetime/threads: on the executor except where told otherwise; stop() before it is destroyed
class Consumer final : public core::Server, public RecoveryListener {
 public:
  Consumer(runtime::Shards& shards, std::unique_ptr<Shared> shared, core::Handler& handler, std::vector<const WorkQueue*> works, std::string name,
           ReadJob read);
  ~Consumer() override;

  void start();
  std::string endpoint() const override { return shared_->endpoint.str(); }
  core::awaitable<void> stop(core::StopOptions options) override;
  /// Any thread: whether it consumes at the moment.
  bool consuming() const { return consuming_; }

  /// Any thread, from a hand: what became of a delivery.
  void finished(Taken taken, core::Result<core::Reply> result);
  /// Any thread, from a hand: it was not begun.
  void released(Taken taken);
  bool stopping() const { return stopping_; }
  const Shared& shared() const { return *shared_; }

 private:
  friend class Sequencer;
  static constexpr std::uint16_t kFirstChannel = 2;
  /// One queue and its channel: what RabbitMQ refuses of one queue closes no other's.
  class Lane final : public ChannelUser {
   public:
    Lane(Consumer& c, const WorkQueue& w, std::size_t n)
        : work(w), index(n), channel(static_cast<std::uint16_t>(kFirstChannel + n)), runs(static_cast<std::size_t>(c.shared().options.prefetch)), consumer_(c) {}
    void on_delivery(Delivery delivery) override { consumer_.take(*this, std::move(delivery)); }
    void on_batch_end() override { consumer_.hand_out(); }
    void on_consumer_cancelled(std::string) override { consumer_.subscribe_again(*this, "RabbitMQ cancelled its consumer"); }
    void on_channel_closed(const MethodReply& refusal) override { consumer_.channel_closed(*this, refusal); }

    const WorkQueue& work;
    const std::size_t index;
    const std::uint16_t channel;
    Acks acks;
    core::CallContext::Clock::time_point acked_at{};
    Runs runs;
    Sequencer* sequencer = nullptr;  ///< null: the queue keeps no order
    bool suspended = false;          ///< not resubscribed until its destination is back
    enum class State { off, asking, on } state = State::off;
    std::optional<core::CallContext::Clock::time_point> waits_until;  ///< for another consumer to go
    std::string trouble;  ///< why its messages can't be put aside; empty: they can
    bool returning = false;  ///< messages came again so often that RabbitMQ may soon take them for poison

   private:
    Consumer& consumer_;
  };
  core::awaitable<core::Result<void>> on_connected(Connection& connection, const Problems& problems) override;
  void on_up() override;
  void on_down(const core::Error& why, bool was_up) override;
  core::awaitable<void> on_problems(const Problems& problems) override;
  Problems own_problems() const override { return refused_; }
  bool needs_polling() const override;
  core::awaitable<core::Result<void>> poll(Connection& connection) override;

  void take(Lane& lane, Delivery delivery);
  void resume(Lane& lane, Runs::Handle run, Message message);
  void hand_out();
  void resume_suspended(const WorkQueue& work);
  void lose(Lane& lane);
  void channel_closed(Lane& lane, const MethodReply& refusal);
  void subscribe_again(Lane& lane, const std::string& why);
  core::awaitable<core::Result<void>> consume(Connection& connection, const Problems& problems);
  core::awaitable<core::Result<void>> consume(Connection& connection, Lane& lane);
  bool waits_for_predecessor(Lane& lane, std::uint32_t consumers);
  core::awaitable<void> cancel_consumers();
  void settle(Taken taken, core::Result<core::Reply> result);
  void fail(Taken taken, core::Error error);
  core::awaitable<void> put_aside(Taken taken, core::Error error);
  Publication aside(const Taken& taken, const core::Error& error, bool& dead);
  void bury(const Taken& taken, const core::Error& error);
  void say_dead(const Taken& taken, const std::string& reason);
  void say_trouble(const Taken& taken, const core::Error* failure);
  core::awaitable<void> pause(std::chrono::milliseconds time);
  void reply(const Taken& taken, const core::Result<core::Reply>& result);
  void done(const Taken& taken);
  void leave(const Taken& taken);
  void end(const Taken& taken, std::optional<core::Error> failure = {});
  void count_down();
  void flush_acks(bool singly = false);
  core::awaitable<void> flush_singles();
  core::awaitable<void> drained(core::CallContext::Clock::time_point until);

  std::unique_ptr<Shared> shared_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::vector<std::unique_ptr<Sequencer>> sequencers_;
  const ReadJob read_;
  std::vector<std::unique_ptr<Workers>> workers_;  ///< one for each shard
  runtime::TaskScope scope_;
  boost::asio::steady_timer drained_;
  std::atomic<bool> stopping_{false}, consuming_{false};
  bool hard_ = false;             ///< the grace is over
  Connection* connection_ = nullptr;
  Problems refused_;                         ///< queues that RabbitMQ lets us not consume
  std::set<boost::asio::steady_timer*> pauses_;
  std::minstd_rand random_{std::random_device{}()};
  std::vector<std::vector<Taken>> batches_;  ///< for each shard, until the end of what was read at once
  std::vector<std::pair<Taken, core::Result<core::Reply>>> results_;
  std::mutex results_mutex_;
  std::size_t next_hands_ = 0, in_hand_ = 0;
  bool flushing_ = false, awaits_singles_ = false;
  Publisher publisher_;
  Rescue rescue_;
  RecoveringConnection recovering_;  ///< last: it tells the rest
};

/// So many coroutines on one shard, each of which handles one message after the other.
/// Lifetime/threads: add() from any thread; the rest on its shard
class Workers {
 public:
  Workers(boost::asio::any_io_executor executor, Consumer& consumer, core::Handler& handler, ReadJob read, std::size_t slots);

  void add(std::vector<Taken> all);
  /// What has not begun goes back: of one queue, or of all.
  void drop_queued(const WorkQueue* of = nullptr);
  void cancel_running();
  core::awaitable<void> join();
  const boost::asio::any_io_executor& executor() const { return scope_.executor(); }

 private:
  core::awaitable<void> work(std::shared_ptr<runtime::Attempt> slot, const WorkQueue* queue);
  core::awaitable<void> handle(std::shared_ptr<runtime::Attempt> slot, Taken taken);

  /// Of one queue: what waits, and how many are at it.
  struct Line {
    std::deque<Taken> waiting;
    std::size_t running = 0;
  };
  Consumer& consumer_;
  core::Handler& handler_;
  const ReadJob read_;
  const std::size_t slots_;
  runtime::TaskScope scope_;
  std::map<const WorkQueue*, Line> lines_;
  std::vector<std::shared_ptr<runtime::Attempt>> all_, free_;
};

}  // namespace flexi::queues::rabbitmq
