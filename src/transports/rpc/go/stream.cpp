// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/stream.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "transports/rpc/socket.hpp"

namespace flexi::transports::rpc::go {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {
constexpr std::size_t kStreamReadBytes = 64 * 1024;
constexpr std::size_t kKeepOutputBytes = 256 * 1024;
constexpr std::chrono::seconds kStreamFinishTime{1};
}  // namespace

Stream::Stream(runtime::TaskScope& scope, runtime::net::Stream stream)
    : scope_(scope), stream_(std::move(stream)), idle_(scope.executor(), asio::steady_timer::time_point::max()),
      last_read_(Clock::now()) {
  notice_a_vanished_peer(stream_.socket());
}

asio::awaitable<bool> Stream::read(Incoming& incoming) {
  if (ended_) co_return false;
  const auto room = incoming.room(kStreamReadBytes);
  error_code ec;
  const auto got = co_await stream_.read_some(asio::buffer(room.data(), room.size()), ec, stop_reading_.slot());
  incoming.received(got);
  last_read_ = Clock::now();
  if (ec && !ended_) ended_ = peer_ended_ = true;
  co_return !ended_;
}

void Stream::end() {
  ended_ = true;
  stop_reading_.emit(asio::cancellation_type::terminal);
}

void Stream::flush() {
  if (closed_) output_.clear();
  if (writing_ || output_.empty()) return;
  // Most answers fit the socket's buffer: no turn of the loop for these.
  error_code ec;
  const auto sent = stream_.write_now(asio::buffer(output_), ec);
  if (ec && ec != asio::error::would_block && ec != asio::error::try_again) return close();
  output_.erase(0, ec ? 0 : sent);
  if (output_.empty()) {
    if (output_.capacity() > kKeepOutputBytes) output_ = {};
    return;
  }
  writing_ = true;
  written_at_ = Clock::now();
  scope_.spawn(write_loop());
}

asio::awaitable<void> Stream::write_loop() {
  co_await asio::this_coro::throw_if_cancelled(false);
  while (!closed_) {
    if (written_ == flying_.size()) {
      written_ = 0;
      flying_.clear();
      if (flying_.capacity() > kKeepOutputBytes) flying_ = {};
      flying_.swap(output_);
    }
    if (flying_.empty()) break;
    error_code ec;
    written_ += co_await stream_.write_some(asio::buffer(flying_) + written_, ec);
    if (ec) close();
    written_at_ = Clock::now();
    if (told_) told_();
  }
  writing_ = false;
  idle_.cancel();
}

asio::awaitable<void> Stream::finish(Linger linger) {
  co_await asio::this_coro::throw_if_cancelled(false);
  ended_ = true;
  finish_by_ = Clock::now() + kStreamFinishTime;
  flush();
  error_code ec;
  while (writing_) co_await idle_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
  if (!closed_ && !peer_ended_ && linger == Linger::yes) co_await wait_for_the_peers_end(stream_);
  close();
  while (writing_) co_await idle_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
}

void Stream::close() {
  closed_ = ended_ = true;
  stream_.close();
  idle_.cancel();
  if (told_) told_();
}

void Stream::tick(Clock::time_point now, std::chrono::milliseconds write_timeout) {
  if ((writing_ && now >= written_at_ + write_timeout) || now >= finish_by_) close();
}

}  // namespace flexi::transports::rpc::go
