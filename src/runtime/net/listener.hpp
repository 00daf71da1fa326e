// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "core/transport.hpp"
#include "runtime/async/shards.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/net/stream.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::runtime::net {

/// What every listening end has, whichever protocol it speaks.
struct ListenerOptions {
  std::string listen;  ///< address:port; port 0 picks a free one
  std::uint16_t default_port = 0;
  std::string scheme;  ///< of its endpoint; under TLS with an "s" behind
  std::string title;   ///< of the protocol, e.g. "HTTP"
  std::int64_t max_connections = 0;
  std::chrono::milliseconds handshake_timeout{5'000};  ///< for TLS
  /// While stopping: how long idle connections are kept for what is on its way.
  std::chrono::milliseconds drain_linger{0};
  std::shared_ptr<const Tls> tls{};  ///< null: plain text
};

/// A served connection, or a part of its life, as its shard looks after it.
/// Lifetime/threads: the shard's thread; kept until run() has returned
class Connection {
 public:
  using Clock = std::chrono::steady_clock;

  virtual ~Connection() noexcept(false) {}  // some hold objects of libraries that have it so
  /// Returns when it has ended.
  virtual boost::asio::awaitable<void> run() = 0;
  /// Called every tick: enforces the time-outs, the deadlines and the stop.
  virtual void tick(Clock::time_point now) = 0;
  /// The listener has closed: what runs may end.
  virtual void drain() {}
  /// Whether it may be ended where room is wanted for another: nobody has said a word on it for a while.
  virtual bool can_be_spared(Clock::time_point) const { return false; }
  virtual void end() {}
};

/// What the shards of one listener share.
struct ListenerShared {
  ListenerShared(ListenerOptions options, LogSink& log, Metrics& metrics);
  const ListenerOptions options;
  LogSink& log;
  std::string name;  ///< of its tasks: the scheme
  std::atomic<std::int64_t> connections{0};
  Metrics::Counter refused;  ///< connections over the limit
  Metrics::Gauge open;
};

/// One shard's part of a listener: accepts, counts, shakes hands, drains and stops. A transport's own says what is done
/// with a connection. One timer looks after all of them every 20 ms, so that a request needs none.
/// Lifetime/threads: the shard's thread only, but for the constructor
class ListenerShard {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kTick{20};
  /// Where it works.
  struct Place {
    boost::asio::any_io_executor executor;
    std::shared_ptr<ListenerShared> shared;
    boost::asio::ip::tcp::acceptor acceptor;
  };

  explicit ListenerShard(Place place);
  virtual ~ListenerShard() = default;
  ListenerShard(const ListenerShard&) = delete;
  ListenerShard& operator=(const ListenerShard&) = delete;

  virtual void start();
  /// Closes the acceptor; connections finish what they have, for at most `grace`.
  void begin_drain(std::chrono::milliseconds grace);
  /// Returns when nothing of this shard runs.
  virtual boost::asio::awaitable<void> join();

  const boost::asio::any_io_executor& executor() const { return scope_.executor(); }
  TaskScope& scope() { return scope_; }           ///< connections, and what runs for them
  Clock::time_point now() const { return now_; }  ///< as of the last tick
  bool draining() const { return draining_; }
  Clock::time_point linger_until() const { return linger_until_; }
  Clock::time_point stop_at() const { return stop_at_; }

 protected:
  /// Serves a connection to its end: makes one or more Connections, and runs them.
  /// @param signal cancels this coroutine
  virtual boost::asio::awaitable<void> serve(Stream stream, boost::asio::cancellation_signal& signal) = 0;
  boost::asio::awaitable<void> run(Connection& connection);
  /// Before the connections are told the time.
  virtual void tick() {}
  /// What a client reads that is refused for this reason; empty: it is just closed.
  enum class Refusal { too_many_connections, wants_tls };
  virtual std::string refusal(Refusal) { return {}; }

 private:
  class Handshake;
  boost::asio::awaitable<void> accept();
  boost::asio::awaitable<void> attend(boost::asio::ip::tcp::socket socket, boost::asio::cancellation_signal* signal);
  boost::asio::awaitable<void> refuse(boost::asio::ip::tcp::socket socket, std::string text);
  boost::asio::awaitable<void> watch();
  bool has_room();

  const std::shared_ptr<ListenerShared> shared_;
  TaskScope scope_, accept_scope_, own_scope_;
  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::steady_timer ticker_;
  std::list<Connection*> connections_;
  Clock::time_point now_{}, linger_until_ = Clock::time_point::max(), stop_at_ = Clock::time_point::max();
  bool draining_ = false, done_ = false;
  unsigned refusing_ = 0;
};

/// Listens on every shard, on the socket that was handed over for the address where there is one.
/// @param make a transport's own part of each shard
/// @return unavailable with the address and the system's reason; invalid_argument where `options.listen` is no address
core::Result<std::unique_ptr<core::Server>>
open_listener(ListenerOptions options, Shards& shards, LogSink& log, Metrics& metrics,
              const std::function<std::unique_ptr<ListenerShard>(ListenerShard::Place)>& make);

}  // namespace flexi::runtime::net
