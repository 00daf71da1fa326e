// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <random>
#include <set>

#include "core/handler.hpp"
#include "queues/rabbitmq/events.hpp"
#include "queues/rabbitmq/topology.hpp"
#include "runtime/telemetry/readiness.hpp"

namespace flexi::queues::rabbitmq {

/// Whether RabbitMQ can be used, over all connections of one transport: readiness, part "rabbitmq", and the log.
/// Lifetime/threads: any thread
class Health {
 public:
  Health(runtime::Readiness& readiness, runtime::LogSink& log) : readiness_(readiness), log_(log) {}
  /// @param why empty: well; else what a stranger may read. `detail` goes to the log.
  void report(const std::string& part, std::string why, const std::string& detail = {});
  /// The part is no more.
  void forget(const std::string& part);

 private:
  void tell();
  runtime::Readiness& readiness_;
  runtime::LogSink& log_;
  std::mutex mutex_;
  std::map<std::string, std::string> parts_;
};

/// What every part of one transport shares.
/// Lifetime: outlives them all
struct Shared {
  const AmqpOptions options;
  const Endpoint endpoint;
  const Topology topology;
  runtime::LogSink& log;
  EventCounter& events;
  Health& health;
  enum class Declaration { due, running, done };
  std::atomic<Declaration>& first_declaration;
  mutable std::set<Connection*> visits{};  ///< for a look at the queues from outside; on the executor of those who look
  /// Retry queues in which a probe may have stranded a message, and since when; on the same executor.
  mutable std::map<std::string, std::chrono::steady_clock::time_point> probed_late{};

  void end_visits() const;
  /// How long RabbitMQ may take to notice that a connection is gone.
  std::chrono::milliseconds detection_time() const { return 3 * options.heartbeat + std::chrono::seconds(2); }
};

/// Who works over a connection that is made again and again. Told on its executor.
class RecoveryListener {
 public:
  virtual ~RecoveryListener() = default;
  /// A new connection, with everything declared that could be. Sets up its channels.
  virtual core::awaitable<core::Result<void>> on_connected(Connection& connection, const Problems& problems) = 0;
  /// It works now.
  virtual void on_up() = 0;
  /// The connection is over, or could not be made. It is gone when this returns.
  virtual void on_down(const core::Error& why, bool was_up) = 0;
  /// What stood in the way of some queue has changed.
  virtual core::awaitable<void> on_problems(const Problems&) { co_return; }
  /// What it met itself: told with the others, and looked at again (on_problems) as often.
  virtual Problems own_problems() const { return {}; }
  /// While this holds, poll() is called several times a second.
  virtual bool needs_polling() const { return false; }
  virtual core::awaitable<core::Result<void>> poll(Connection&) { co_return core::ok(); }
};

/// Keeps one connection to RabbitMQ: connects, declares, and connects again with growing, jittered pauses.
/// Lifetime/threads: one executor's thread; stop() before it is destroyed
class RecoveringConnection {
 public:
  RecoveringConnection(boost::asio::any_io_executor executor, Shared& shared, std::string name, RecoveryListener& user);

  void start();
  /// Says good-bye and ends. The user has finished with it.
  core::awaitable<void> stop();
  /// Something that was declared seems to be gone. Declares all again, at most once a second.
  void declare_again();
  const boost::asio::any_io_executor& executor() const { return scope_.executor(); }

  static constexpr std::uint16_t kTopologyChannel = 1;  ///< the user's channels have higher numbers

 private:
  core::awaitable<void> run();
  core::awaitable<core::Result<void>> set_up(Connection& connection);
  core::awaitable<bool> claim_first_declaration();
  core::awaitable<void> keep(Connection& connection);
  core::awaitable<void> try_fatal();
  core::awaitable<void> pause(unsigned failures);
  void report();

  Shared& shared_;
  const std::string name_;
  RecoveryListener& user_;
  runtime::TaskScope scope_;
  boost::asio::steady_timer timer_;
  Connection* current_ = nullptr;
  Connection* probe_ = nullptr;
  Problems problems_;
  Problems fatal_;  ///< those of them that cost a connection: left out of this one, and tried over others
  core::CallContext::Clock::time_point declared_at_{};
  bool stopping_ = false, again_ = false;
  std::minstd_rand random_{std::random_device{}()};
};

}  // namespace flexi::queues::rabbitmq
