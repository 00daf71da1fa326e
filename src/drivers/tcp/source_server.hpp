// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>

#include "core/diagnostics.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "runtime/async/task_scope.hpp"
#include "runtime/net/stream.hpp"

namespace flexi::drivers::tcp {

struct ListenOptions {
  runtime::net::TlsFiles tls{};
  std::int64_t max_connections = 256;

  void describe(runtime::OptionVisitor& v);
};

struct ListenAddress {
  std::string name;  ///< Endpoint::name
  boost::asio::ip::tcp::endpoint endpoint;
  bool secure;
  ListenOptions options;

  /// @return invalid_argument unless it has one host, which is an IP address, "*" or "localhost", and the files that
  /// its scheme needs
  static core::Result<ListenAddress> of(const Endpoint& endpoint, std::uint16_t default_port, bool secure,
                                        ListenOptions options);
  /// Whether this machine has the address. One that is in use counts, because our own server may be running.
  core::Result<std::string> probe() const;
  core::Error cannot_listen(const boost::system::error_code& error) const;
};

/// Whether a source with this address accepts connections from other machines without a client certificate.
bool accepts_any_sender(const Endpoint& endpoint);

/// For Origin::sender. An IPv4 peer of an IPv6 socket is written as IPv4.
std::string sender_text(const boost::asio::ip::address& address);

/// Serves the connections of a source that listens. They are coroutines on the source's thread, and run only within
/// run().
/// Lifetime/threads: the source's thread; the destructor closes all connections
class SourceServer {
 public:
  using Clock = std::chrono::steady_clock;

  struct Connection {
    runtime::net::Stream stream;
    Clock::time_point deadline = Clock::time_point::max();  ///< it is closed then
    std::string sender{};                                   ///< sender_text() of the peer
  };
  /// Returns a coroutine, and must not be one with captures.
  using Serve = std::function<boost::asio::awaitable<void>(Connection&)>;

  SourceServer(ListenAddress address, core::Diagnostics diagnostics)
      : address_(std::move(address)), diagnostics_(std::move(diagnostics)) {}
  ~SourceServer();

  /// @param protocol offered by ALPN
  core::Result<void> listen(Serve serve, std::string protocol = {});
  boost::asio::io_context& context() { return context_; }
  void spawn(boost::asio::awaitable<void> task) { tasks_.spawn(std::move(task)); }
  /// Waits for work, and does a bounded amount of it.
  /// @return whether there was any
  bool run(std::chrono::milliseconds timeout);

 private:
  boost::asio::awaitable<void> accept();
  boost::asio::awaitable<void> serve(std::list<Connection>::iterator connection);

  const ListenAddress address_;
  const core::Diagnostics diagnostics_;
  boost::asio::io_context context_{1};
  boost::asio::ip::tcp::acceptor acceptor_{context_};
  std::shared_ptr<const runtime::net::Tls> tls_;
  Serve serve_;
  std::list<Connection> connections_;
  runtime::TaskScope tasks_{context_.get_executor(), "a listening source", runtime::LogSink::none()};
  Clock::time_point swept_at_{};
};

}  // namespace flexi::drivers::tcp
