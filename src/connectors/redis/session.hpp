// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "connectors/redis/resp.hpp"
#include "connectors/redis/server.hpp"
#include "core/diagnostics.hpp"
#include "drivers/tcp/buffered_socket.hpp"

namespace flexi::connectors::redis {

using drivers::tcp::Clock;

/// Never empty. Valid until the session's next read.
using Reply = std::span<const Token>;

/// A connection to the primary among the configured hosts. Commands are pipelined, and replies are read in order.
/// After an error, close() it: replies may be outstanding.
/// Lifetime/threads: one thread, which it blocks
class Session {
 public:
  // Error::code of replies.
  static constexpr std::string_view kMoved = "moved", kProtocolError = "protocol-error", kTypeDenied = "type-denied";

  explicit Session(Server server) : server_(std::move(server)) {}

  const Server& server() const { return server_; }
  /// Also notices that the server has closed an idle connection.
  bool is_open() { return socket_ && socket_->receive({}) && socket_->input().empty(); }
  /// Connects and authenticates.
  /// @param interrupted see BufferedSocket
  core::Result<void> open(Clock::time_point deadline, const std::function<bool()>& interrupted = {});
  void close() { socket_.reset(); }

  /// Encoded commands, which the next read() sends.
  std::string& output() { return socket_->output(); }
  void queue(std::initializer_list<std::string_view> words);
  /// @return an error reply as classify() has it; unavailable with Sent::maybe if the connection failed
  core::Result<Reply> read(Clock::time_point deadline, Extent extent = Extent::value);
  core::Result<Reply> call(std::initializer_list<std::string_view> words, Clock::time_point deadline);

  /// Reports if the server's persistence settings can lose confirmed writes.
  core::Result<std::string> probe(const core::Diagnostics& diagnostics);

  /// Converts an error reply. A redirection also selects the host for the next open().
  core::Error classify(std::string_view reply);

 private:
  core::Result<Reply> read_unchecked(Clock::time_point deadline, Extent extent = Extent::value);
  /// @param primary set if the host is a replica in a cluster, to the node that has the stream
  core::Result<void> connect(const std::string& host, Clock::time_point deadline, std::string& primary);
  core::Result<void> authenticate(Clock::time_point deadline);
  void redirect(std::string_view host);

  Server server_;
  std::size_t preferred_host_ = 0;
  std::optional<drivers::tcp::BufferedSocket> socket_;
  Tokens tokens_;
};

}  // namespace flexi::connectors::redis
