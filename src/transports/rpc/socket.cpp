// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/socket.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>

namespace flexi::transports::rpc {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {
constexpr std::chrono::duration<int> kSilence{30}, kBetweenProbes{10}, kUnacknowledged{60};
constexpr int kProbes = 3;
constexpr std::size_t kMostDroppedBytes = 4 << 20;
}  // namespace

void notice_a_vanished_peer(asio::ip::tcp::socket& socket) {
  error_code ignored;
  socket.set_option(asio::socket_base::keep_alive(true), ignored);
  const auto set = [&](int option, std::chrono::duration<int> value) {
    const int seconds = value.count();
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, option, &seconds, sizeof seconds);
  };
  set(TCP_KEEPIDLE, kSilence);
  set(TCP_KEEPINTVL, kBetweenProbes);
  const int probes = kProbes;
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
  // Probes are not sent while something is on its way: that has its own time to be acknowledged.
  const auto unacknowledged = static_cast<unsigned>(std::chrono::milliseconds(kUnacknowledged).count());
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &unacknowledged, sizeof unacknowledged);
}

asio::awaitable<void> wait_for_the_peers_end(runtime::net::Stream& stream) {
  co_await stream.shutdown();
  error_code ec;
  char dropped[4096];
  for (std::size_t total = 0; total < kMostDroppedBytes && !ec;)
    total += co_await stream.read_some(asio::buffer(dropped), ec);
}

}  // namespace flexi::transports::rpc
