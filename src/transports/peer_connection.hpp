// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "core/handler.hpp"
#include "runtime/async/completion.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/net/stream.hpp"
#include "transports/deadlines.hpp"
#include "transports/peer_options.hpp"

namespace flexi::transports {

/// What all connections of one shard's client share.
struct PeerShared {
  const PeerClientOptions& options;
  const runtime::net::Trust& trust;
  runtime::LogSink& log;
  runtime::TaskScope& scope;
  Deadlines deadlines{};
};

/// The kept connection to one address, which carries many calls at once. Once it has ended it stays so: the client
/// makes another.
/// Lifetime/threads: the shard's thread
class PeerConnection : public std::enable_shared_from_this<PeerConnection> {
 public:
  using Endpoint = boost::asio::ip::tcp::endpoint;
  using Clock = std::chrono::steady_clock;

  PeerConnection(PeerShared& shared, Endpoint endpoint)
      : shared_(shared), endpoint_(std::move(endpoint)), used_at_(Clock::now()) {}
  virtual ~PeerConnection() noexcept(false) {}  // some hold objects of libraries that have it so

  /// Returns when it is connected; starts to, where nobody has.
  /// @return unavailable: another address may be tried
  core::awaitable<core::Result<void>> ready();
  /// @param going_away set where the peer answered that it is stopping
  virtual core::awaitable<core::Result<core::Reply>> call(const core::Request& request,
                                                          const core::CallContext& context, bool& going_away) = 0;

  /// No more calls: it closes when those that run have ended.
  void leave();
  /// Closes; calls that wait fail.
  void end();
  virtual void tick(Clock::time_point now) = 0;
  const Endpoint& endpoint() const { return endpoint_; }
  bool usable() const { return state_ != State::ended && !leaving_; }
  bool ended() const { return state_ == State::ended; }
  bool taken_for_dead() const { return dead_; }

 protected:
  enum class State { fresh, connecting, up, ended };

  /// A call as long as it lives.
  struct Running {
    explicit Running(PeerConnection& c) : connection(c) { ++connection.running_; }
    ~Running();
    PeerConnection& connection;
  };

  /// Calls up() once calls may be made. Returns when the connection has ended, and nobody looks at it any more.
  virtual boost::asio::awaitable<void> serve(runtime::net::Stream stream) = 0;
  /// Ends serve(), where it runs.
  virtual void close() = 0;
  void up();
  void down(const core::Error& why);
  bool up_now() const { return state_ == State::up; }
  void close_where_unused(Clock::time_point now);
  /// A call that began then has ended by its deadline: where nothing has come since, for long, the peer is taken for
  /// dead.
  void expired(Clock::time_point began, Clock::time_point last_read);
  boost::asio::awaitable<void> wait_for_calls();

  PeerShared& peer_shared() const { return shared_; }

 private:
  boost::asio::awaitable<void> run();
  void told(const core::Result<void>& result);
  void leave_if_unused();

  PeerShared& shared_;
  const Endpoint endpoint_;
  State state_ = State::fresh;
  std::vector<std::shared_ptr<runtime::Completion<void>>> waiting_;
  std::size_t running_ = 0;
  Clock::time_point used_at_;
  bool leaving_ = false, dead_ = false;
};

}  // namespace flexi::transports
