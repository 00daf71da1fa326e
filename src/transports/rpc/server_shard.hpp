// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>

#include "runtime/async/coroutine_pool.hpp"
#include "runtime/net/listener.hpp"
#include "transports/rpc/codec.hpp"
#include "transports/rpc/kj_loop.hpp"
#include "transports/rpc/registry.hpp"
#include "transports/rpc/rpc.hpp"

namespace flexi::transports::rpc {

/// What the shards of one server share.
struct ServerShared {
  RpcServerOptions options;
  runtime::LogSink& log;
  House house;
  Registry registry{};
  std::atomic<std::int64_t> calls{0};  ///< that run
  runtime::Metrics::Counter answered{}, failed{};
};

/// One shard's connections, the loop of their kj objects, and their count of calls.
/// Lifetime/threads: the shard's thread only, but for the constructor
class ServerShard final : public runtime::net::ListenerShard {
 public:
  ServerShard(Place place, std::shared_ptr<ServerShared> shared);
  ~ServerShard() override;

  void start() override;
  /// … and no kj object is left.
  boost::asio::awaitable<void> join() override;

  ServerShared& shared() { return *shared_; }
  runtime::CoroutinePool& calls() { return calls_; }
  const std::shared_ptr<KjLoop>& loop() const { return loop_; }
  void count(bool ok) { ++(ok ? answered_ : failed_); }

 private:
  boost::asio::awaitable<void> serve(runtime::net::Stream stream, boost::asio::cancellation_signal& signal) override;
  void tick() override;
  std::string refusal(Refusal why) override;

  const std::shared_ptr<ServerShared> shared_;
  runtime::CoroutinePool calls_{scope()};
  std::shared_ptr<KjLoop> loop_;
  std::uint64_t answered_ = 0, failed_ = 0;
};

}  // namespace flexi::transports::rpc
