// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>

#include "transports/rpc/go/first_bytes.hpp"
#include "transports/rpc/go/plan.hpp"
#include "transports/rpc/go/stream.hpp"
#include "transports/rpc/server_shard.hpp"

namespace flexi::transports::rpc::go {

/// One connection of Go's net/rpc or jsonrpc, and the calls that run for it. As Go's own server it answers in the order
/// in which calls end, and a client that has left does not end what it asked for.
class GoServerConnection final : public runtime::net::Connection,
                                 public std::enable_shared_from_this<GoServerConnection> {
 public:
  GoServerConnection(ServerShard& shard, runtime::net::Stream stream, Protocol protocol, const std::string& head,
                     From from, std::string client);
  ~GoServerConnection() override;

  boost::asio::awaitable<void> run() override;
  void tick(Clock::time_point now) override;

 private:
  struct Call;
  enum class Cancelled { no, deadline, stopping };

  bool has_room() const;
  void work();
  void begin(ClientCall& call);
  std::optional<core::Error> refusal() const;
  static boost::asio::awaitable<void> run_call(std::shared_ptr<GoServerConnection> self, std::shared_ptr<Call> call,
                                               boost::asio::cancellation_signal* signal);
  void finish(const Call& call, core::Result<core::Reply>& result);
  void refuse(const CallHead& head, const core::Error& error);
  void flush_soon();
  boost::asio::awaitable<void> wait();

  ServerShard& shard_;
  const RpcServerOptions& options_;
  const std::string client_;  ///< its address
  const CallRules rules_;
  const std::unique_ptr<ServerCodec> codec_;
  Stream stream_;
  boost::asio::steady_timer changed_;  ///< cancelled when a call has ended, or the client has taken something
  std::list<std::shared_ptr<Call>> calls_;
  Clock::time_point heard_at_, message_since_;
  bool flushing_ = false, full_ = false, working_ = false;
};

}  // namespace flexi::transports::rpc::go
