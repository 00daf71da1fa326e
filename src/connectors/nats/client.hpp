// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/nats/protocol.hpp"
#include "drivers/nats/server.hpp"
#include "drivers/tcp/buffered_socket.hpp"

namespace flexi::connectors::nats {

using drivers::nats::Server;
using drivers::tcp::Clock;

/// A connection that writes whole batches and parses messages in place. README.md explains why this is not libnats.
/// Operations are buffered until send() or until a read has to wait. It stays usable after permission_denied, and after
/// no other error.
/// Lifetime/threads: one thread, which it blocks; `server` outlives it
class Client {
 public:
  /// A subject that only this connection receives.
  struct Inbox {
    std::string subject;
    std::uint64_t subscription = 0;
  };

  explicit Client(const Server& server) : server_(server) {}

  /// Connects to the first host that accepts the login.
  /// @param interrupted see BufferedSocket
  core::Result<void> connect(Clock::time_point deadline, const std::function<bool()>& interrupted = {});
  const Server& server() const { return server_; }
  /// Of headers and payload together.
  std::size_t max_message_bytes() const { return max_message_bytes_; }

  std::uint64_t subscribe(std::string_view subject, std::string_view queue_group = {});
  void unsubscribe(std::uint64_t subscription);
  /// @param wildcard ".*" receives the subjects below the inbox instead
  Inbox open_inbox(std::string_view wildcard = {});
  /// For append_publish().
  std::string& output() { return socket_->output(); }
  void send() { socket_->send(); }
  void ping() { output() += "PING\r\n"; }

  /// The next message or PONG, valid until the next read. A past deadline polls.
  /// @return null at the deadline
  core::Result<const Frame*> next(Clock::time_point deadline);
  /// As next(), but only from the bytes already received.
  core::Result<const Frame*> next_buffered();
  /// As next(), but the deadline is an error.
  core::Result<const Frame*> expect(Clock::time_point deadline);
  /// Pings a silent server. Call it regularly between reads.
  /// @return an error if the server stays silent
  core::Result<void> keep_alive();

  /// Waits until the server has processed everything sent. Discards messages.
  core::Result<void> flush(Clock::time_point deadline);
  /// Discards other messages.
  /// @return the reply; nothing if the subject has no responders
  core::Result<std::optional<std::string>> request(std::string_view subject, std::string_view payload,
                                                   Clock::time_point deadline);

  core::Error failure(std::string_view cause) const {
    return core::unavailable(server_.name + ": " + std::string(cause));
  }

 private:
  core::Result<void> handshake(const std::string& host, Clock::time_point deadline);
  core::Result<void> read_info(std::string_view json);
  core::Result<std::string> connect_options() const;
  core::Error classify(std::string_view server_error) const;

  const Server& server_;
  std::optional<drivers::tcp::BufferedSocket> socket_;
  Frame frame_;
  bool has_info_ = false, tls_required_ = false;
  std::string nonce_;
  std::size_t max_message_bytes_ = 0;
  std::uint64_t last_subscription_ = 0, last_request_ = 0;
  Inbox replies_;
  Clock::time_point last_input_{};
  std::optional<Clock::time_point> pinged_at_;
};

}  // namespace flexi::connectors::nats
