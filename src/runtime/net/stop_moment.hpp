// SPDX-License-Identifier: Apache-2.0
#pragma once
// For tests of servers.

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <future>

#include "core/transport.hpp"
#include "runtime/async/shards.hpp"

namespace flexi::runtime::net {

/// Clients connect while the server's one shard is busy, and what it hears next is that it shall stop. The first is
/// accepted just before the acceptor closes, the second in the very moment.
/// @return done when the server has stopped
template <class Connect>
std::future<void> connect_in_the_moment_of_a_stop(Shards& one, core::Server& server, Connect connect) {
  std::promise<void> busy, go;
  auto is_busy = busy.get_future();
  boost::asio::post(one.executor(0), [busy = std::move(busy), released = go.get_future()]() mutable {
    busy.set_value();
    released.wait();
  });
  is_busy.wait();
  connect();
  connect();
  auto stop = [](core::Server* s) -> core::awaitable<void> { co_await s->stop({.grace = std::chrono::seconds(15)}); };
  auto stopped = boost::asio::co_spawn(one.executor(0), stop(&server), boost::asio::use_future);
  go.set_value();
  return stopped;
}

}  // namespace flexi::runtime::net
