// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/opening.hpp"

#include <boost/asio/this_coro.hpp>

#include "transports/rpc/server_shard.hpp"
#include "transports/rpc/socket.hpp"

namespace flexi::transports::rpc {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {
constexpr std::size_t kFirstReadBytes = 16 * 1024;
constexpr std::chrono::milliseconds kSpareAfter{250};  // a silent connection, where there is no room for another
}  // namespace

Opening::Opening(ServerShard& shard, runtime::net::Stream stream)
    : shard_(shard), stream_(std::move(stream)), opened_at_(Clock::now()) {
  notice_a_vanished_peer(stream_.socket());
}

asio::awaitable<bool> Opening::read() {
  if (ending_) co_return false;
  const auto size = head_.size();
  head_.resize(size + kFirstReadBytes);
  error_code ec;
  const auto got = co_await stream_.read_some(asio::buffer(head_.data() + size, kFirstReadBytes), ec, stop_.slot());
  head_.resize(size + got);
  if (began_at_ == Clock::time_point{}) began_at_ = Clock::now();
  co_return !ec && !ending_;
}

asio::awaitable<void> Opening::run() {
  co_await asio::this_coro::throw_if_cancelled(false);
  while (protocol_ == go::Protocol::unknown) {
    // What ended before it was clear is answered as before there was a choice.
    if (!co_await read()) {
      if (!head_.empty() && !ending_) protocol_ = go::Protocol::capnp;
      co_return;
    }
    protocol_ = go::protocol_of(head_);
  }
  if (protocol_ == go::Protocol::connect) co_await connect();
}

asio::awaitable<void> Opening::connect() {
  protocol_ = go::Protocol::unknown;
  std::size_t size = 0;
  while ((size = go::measure_connect(head_)) == 0)
    if (head_.size() > go::kMaxConnectBytes || !co_await read()) co_return;
  head_.erase(0, size);
  error_code ec;
  co_await stream_.write(asio::buffer(go::kConnected), ec);
  if (!ec) protocol_ = go::Protocol::gob;
}

void Opening::tick(Clock::time_point now) {
  const auto& options = shard_.shared().options;
  const bool begun = !head_.empty() && began_at_ != Clock::time_point{};
  const bool late = begun ? now >= began_at_ + options.message_timeout : now >= opened_at_ + options.handshake_timeout;
  if (late || (shard_.draining() && now >= shard_.linger_until())) end();
}

bool Opening::can_be_spared(Clock::time_point now) const {
  return !ending_ && began_at_ == Clock::time_point{} && now >= opened_at_ + kSpareAfter;
}

void Opening::end() {
  ending_ = true;
  stop_.emit(asio::cancellation_type::terminal);
}

}  // namespace flexi::transports::rpc
