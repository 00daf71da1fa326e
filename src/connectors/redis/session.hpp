// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/redis/server.hpp"
#include "core/handler.hpp"
#include "runtime/net/stream.hpp"

struct redisReader;
struct redisReply;

namespace flexi::connectors::redis {

struct FreeReply {
  void operator()(redisReply* reply) const;
};
using Reply = std::unique_ptr<redisReply, FreeReply>;

/// A connection to the one of the hosts that takes writes. Commands are collected, sent together, and answered in their order.
/// Lifetime/threads: one thread, which it blocks
class Session {
 public:
  using Clock = std::chrono::steady_clock;

  explicit Session(Server server);
  ~Session();

  const Server& server() const { return server_; }
  bool is_open() const { return stream_ && stream_->socket().is_open(); }
  /// Signs in at the first host that answers; nothing where it is open.
  /// @return unavailable with each host and why, permission_denied where the login is refused
  core::Result<void> open(Clock::time_point until);

  void add(std::span<const std::string_view> words);
  void add(std::initializer_list<std::string_view> words) { add(std::span(words.begin(), words.size())); }
  /// Sends what was added. @param replies  gets the answers, as many as there are
  /// @return unavailable (sent=maybe) unless all have come; the connection is closed then
  core::Result<void> exchange(std::vector<Reply>& replies, Clock::time_point until);
  /// One command and its answer. @return as exchange(), and what error_of() makes of an error
  core::Result<Reply> call(std::initializer_list<std::string_view> words, Clock::time_point until);

  /// Source::look(): what the server may lose of what it has confirmed, where it says how it keeps its data.
  core::Result<std::string> look();

  /// What an answer says that is an error; nothing where it is none. Where another host is to be asked, the connection is closed.
  std::optional<core::Error> error_of(const redisReply& reply);

 private:
  struct FreeReader {
    void operator()(redisReader* reader) const;
  };
  void wait(core::awaitable<void> work, Clock::time_point until);
  core::awaitable<void> dial(std::string host, Clock::time_point until, core::Result<void>& result);
  core::awaitable<void> transfer(std::vector<Reply>& replies, std::string& failure);
  core::Result<void> sign_in(Clock::time_point until);
  bool take_reply(std::vector<Reply>& replies, std::string& failure);
  void close();

  Server server_;
  std::size_t first_ = 0;  ///< of the hosts: the one to begin with
  boost::asio::io_context context_;
  std::optional<runtime::net::Stream> stream_;
  std::unique_ptr<redisReader, FreeReader> reader_;
  std::string out_;
  std::size_t expected_ = 0;
};

}  // namespace flexi::connectors::redis
