// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/stream.hpp"

#include <sys/socket.h>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "runtime/net/tls_session.hpp"

namespace flexi::runtime::net {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t kTakenAheadBytes = 256 * 1024;
constexpr std::size_t kKeepBytes = 256 * 1024;  // of a buffer that is empty

void dropped(std::string& buffer, std::size_t sent) {
  buffer.erase(0, sent);
  if (buffer.empty() && buffer.capacity() > kKeepBytes) buffer = {};
}

bool would_wait(const error_code& ec) { return ec == asio::error::would_block || ec == asio::error::try_again; }

}  // namespace

Stream::Stream(Socket socket) : socket_(std::move(socket)) {
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.non_blocking(true, ignored);
}
Stream::Stream(Stream&&) noexcept = default;
Stream& Stream::operator=(Stream&&) noexcept = default;
Stream::~Stream() {
  if (tls_) close();
}

bool Stream::peer_is_plain() const { return tls_ && tls_->peer_is_plain(); }

asio::awaitable<std::string> Stream::accept(std::shared_ptr<const Tls> tls) {
  tls_ = std::make_unique<TlsSession>(std::move(tls), Tls::End::server, "");
  return shake_hands();
}

asio::awaitable<std::string> Stream::connect(std::shared_ptr<const Tls> tls, std::string name) {
  tls_ = std::make_unique<TlsSession>(std::move(tls), Tls::End::client, name);
  return shake_hands();
}

asio::awaitable<std::string> Stream::shake_hands() {
  for (;;) {
    const auto step = tls_->shake_hands();
    const auto why = step == TlsSession::Step::failed ? tls_->why() : std::string();
    error_code ec;
    auto& out = tls_->output();
    if (!out.empty() && !tls_->peer_is_plain())
      co_await asio::async_write(socket_, asio::buffer(out), asio::redirect_error(asio::use_awaitable, ec));
    out.clear();
    if (step == TlsSession::Step::done && !ec) co_return "";
    if (step == TlsSession::Step::failed) co_return why;
    if (!ec)
      tls_->received(co_await socket_.async_read_some(tls_->room(), asio::redirect_error(asio::use_awaitable, ec)));
    if (ec) co_return "the connection was closed";
  }
}

// --- reading ---

asio::awaitable<std::size_t> Stream::read_some(asio::mutable_buffer buffer, error_code& ec) {
  if (tls_) return read_tls(buffer, ec, {});
  return socket_.async_read_some(buffer, asio::redirect_error(asio::use_awaitable, ec));
}

asio::awaitable<std::size_t> Stream::read_some(asio::mutable_buffer buffer, error_code& ec,
                                               asio::cancellation_slot stop) {
  if (tls_) return read_tls(buffer, ec, stop);
  return socket_.async_read_some(buffer,
                                 asio::bind_cancellation_slot(stop, asio::redirect_error(asio::use_awaitable, ec)));
}

asio::awaitable<std::size_t> Stream::read_tls(asio::mutable_buffer buffer, error_code& ec,
                                              asio::cancellation_slot stop) {
  const auto cancellation = co_await asio::this_coro::cancellation_state;
  const auto cancelled_before = cancellation.cancelled();
  for (ec = {}; !ec;) {
    if (const auto size = tls_->read(buffer, ec); size != 0 || ec) co_return size;
    // A cancellation may have come after the socket delivered a record without data, such as a session ticket.
    if (!stop.is_connected() && cancellation.cancelled() != cancelled_before) {
      ec = asio::error::operation_aborted;
      break;
    }
    const auto got =
        stop.is_connected()
            ? co_await socket_
                  .async_read_some(tls_->room(),
                                   asio::bind_cancellation_slot(stop, asio::redirect_error(asio::use_awaitable, ec)))
            : co_await socket_.async_read_some(tls_->room(), asio::redirect_error(asio::use_awaitable, ec));
    tls_->received(got);
  }
  co_return 0;
}

/// As much as a plain socket holds for who does not read: a peer may send without an end.
/// @return false where the socket has ended
bool Stream::take_what_came() {
  while (tls_->waiting() < kTakenAheadBytes) {
    error_code ec;
    tls_->received(socket_.read_some(tls_->room(), ec));
    if (ec) return would_wait(ec);
  }
  return true;
}

bool Stream::peer_ended() {
  if (tls_) return !take_what_came() || tls_->held() == TlsSession::Held::end;
  char byte;
  return ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

bool Stream::silent() {
  if (tls_) return take_what_came() && tls_->held() == TlsSession::Held::nothing;
  char byte;
  return ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 &&
         (errno == EAGAIN || errno == EWOULDBLOCK);
}

// --- writing ---

asio::awaitable<std::size_t> Stream::write(asio::const_buffer bytes, error_code& ec) {
  if (tls_) return write_tls(bytes, ec);
  return asio::async_write(socket_, bytes, asio::redirect_error(asio::use_awaitable, ec));
}

asio::awaitable<std::size_t> Stream::write_some(asio::const_buffer bytes, error_code& ec) {
  if (tls_) return write_some_tls(bytes, ec);
  return socket_.async_write_some(bytes, asio::redirect_error(asio::use_awaitable, ec));
}

asio::awaitable<std::size_t> Stream::write_tls(asio::const_buffer bytes, error_code& ec) {
  std::size_t total = 0;
  for (ec = {}; total < bytes.size() && !ec;) total += co_await write_some_tls(bytes + total, ec);
  co_return total;
}

asio::awaitable<std::size_t> Stream::write_some_tls(asio::const_buffer bytes, error_code& ec) {
  tls_->encrypt(bytes);
  auto& out = tls_->output();
  const auto sent =
      co_await asio::async_write(socket_, asio::buffer(out), asio::redirect_error(asio::use_awaitable, ec));
  dropped(out, sent);
  // Where it broke, whatever has left counts: then more than nothing did.
  const auto taken = ec ? std::min(sent, tls_->sent()) : tls_->sent();
  if (!ec && taken == 0 && bytes.size() != 0) ec = asio::error::broken_pipe;
  co_return taken;
}

std::size_t Stream::write_now(asio::const_buffer bytes, error_code& ec) {
  if (!tls_) return socket_.write_some(bytes, ec);
  std::size_t total = 0;
  while (total < bytes.size()) {
    tls_->encrypt(bytes + total);
    auto& out = tls_->output();
    while (!out.empty() && !ec) dropped(out, socket_.write_some(asio::buffer(out), ec));
    if (ec) break;
    const auto taken = tls_->sent();
    if (taken == 0) ec = asio::error::broken_pipe;
    total += taken;
  }
  if (total != 0 && would_wait(ec)) ec = {};
  return total;
}

// --- the end ---

asio::awaitable<void> Stream::shutdown() {
  error_code ec;
  if (tls_) {
    tls_->say_goodbye();
    auto& out = tls_->output();
    co_await asio::async_write(socket_, asio::buffer(out), asio::redirect_error(asio::use_awaitable, ec));
    out.clear();
  }
  socket_.shutdown(Socket::shutdown_send, ec);
}

void Stream::cancel() {
  error_code ignored;
  socket_.cancel(ignored);
}

void Stream::close() {
  error_code ignored;
  // A record that is half out can't be followed by another.
  if (tls_ && socket_.is_open() && tls_->idle()) {
    tls_->say_goodbye();
    socket_.write_some(asio::buffer(tls_->output()), ignored);
  }
  socket_.close(ignored);
}

}  // namespace flexi::runtime::net
