// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <map>
#include <memory>
#include <string>

#include "runtime/net/listener.hpp"
#include "transports/json_rpc.hpp"
#include "transports/running_calls.hpp"
#include "transports/ws/options.hpp"
#include "transports/ws/writer.hpp"

namespace flexi::transports::ws {

/// What the shards of one server share.
struct ServerShared {
  WsServerOptions options;
  House house;
  Handlers handlers;
  runtime::LogSink& log;
  runtime::Metrics::Counter answered{}, failed{};
};

/// One client's WebSocket, and the calls that run for it. They are answered in the order in which they end.
/// Lifetime/threads: the shard's thread
class ServerConnection final : public runtime::net::Connection, public std::enable_shared_from_this<ServerConnection> {
 public:
  ServerConnection(runtime::net::ListenerShard& shard, ServerShared& shared, runtime::net::Stream stream);

  boost::asio::awaitable<void> run() override;
  void tick(Clock::time_point now) override;
  bool can_be_spared(Clock::time_point now) const override;

 private:
  boost::asio::awaitable<bool> shake_hands();
  boost::asio::awaitable<void> refuse_plain_http();
  void take(std::string_view text);
  void leave(std::string_view id);
  void begin(json_rpc::Call call, std::string id);
  boost::asio::awaitable<void> follow(std::string id, std::unique_ptr<core::EventStream> events);
  bool has_room() const;
  bool busy() const { return calls_.size() + tasks_ > 0 || !writer_.idle(); }
  boost::asio::awaitable<void> say_goodbye();
  boost::asio::awaitable<void> wait();
  void close();

  runtime::net::ListenerShard& shard_;
  ServerShared& shared_;
  json_rpc::Caller caller_;
  WebSocket socket_;
  RunningCalls calls_;
  /// What runs, by the client's id as JSON: the call's number; 0: its events are being told.
  std::map<std::string, std::uint64_t, std::less<>> ids_;
  boost::asio::steady_timer changed_;  ///< cancelled when a call has ended, or the client has taken something
  Writer writer_;
  std::size_t tasks_ = 0;  ///< beside calls and writer
  Clock::time_point begun_;
  bool open_ = false, closed_ = false, leaving_ = false;
};

}  // namespace flexi::transports::ws
