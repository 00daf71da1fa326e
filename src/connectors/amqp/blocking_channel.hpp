// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <optional>

#include "connectors/amqp/address.hpp"
#include "drivers/amqp/connection.hpp"

namespace flexi::connectors::amqp {

using Clock = std::chrono::steady_clock;

/// A connection with one channel, for a thread that may block. Its event loop, including heartbeats, runs only during
/// calls.
/// Lifetime/threads: one thread, except for the constructor; `address` and `user` outlive it
class BlockingChannel {
 public:
  using KeepWaiting = std::function<bool()>;  ///< polled during a wait; false ends the connection
  static constexpr std::uint16_t kNumber = 1;

  BlockingChannel(const Address& address, drivers::amqp::ChannelUser& user) : address_(address), user_(user) {}
  ~BlockingChannel() { close(); }
  /// Source::probe()
  static core::Result<std::string> probe(const Address& address);

  /// Connects to one of the servers and opens the channel, as far as necessary.
  /// @return permission_denied for a refused login, not_found for a missing virtual host, otherwise unavailable
  core::Result<void> open(const KeepWaiting& keep_waiting);
  bool is_open() const { return connection_ && !connection_->over() && connection_->is_open(kNumber); }
  /// @return a reply that is refused() if RabbitMQ closed the channel; unavailable if the connection has ended
  core::Result<drivers::amqp::MethodReply> call(amqp_method_number_t method, void* arguments,
                                                const KeepWaiting& keep_waiting);
  /// Handles all events that are ready, waiting only for the first.
  void poll(std::chrono::milliseconds timeout);
  /// Sends what is buffered and closes the connection, within half a second.
  void close();
  drivers::amqp::Connection& connection() { return *connection_; }

 private:
  core::Result<void> connect(const drivers::amqp::Endpoint& server, const KeepWaiting& keep_waiting);
  void run(core::awaitable<void> task, const KeepWaiting& keep_waiting);
  template <class T>
  core::Result<T> result_of(core::awaitable<core::Result<T>> task, const KeepWaiting& keep_waiting);

  const Address& address_;
  drivers::amqp::ChannelUser& user_;
  /// Advances on failure, so that unresponsive servers cannot use up the time of every attempt.
  std::size_t next_server_ = 0;
  boost::asio::io_context loop_{1};
  std::optional<drivers::amqp::Connection> connection_;
};

}  // namespace flexi::connectors::amqp
