// SPDX-License-Identifier: Apache-2.0
#include "drivers/tcp/buffered_socket.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cstring>
#include <optional>
#include <utility>

#include "runtime/net/address.hpp"
#include "runtime/net/stream.hpp"

namespace flexi::drivers::tcp {

namespace asio = boost::asio;
using boost::system::error_code;
using core::Result;

namespace {

constexpr std::size_t kMinReadBytes = 64 * 1024, kInitialBufferBytes = 256 * 1024;
constexpr std::chrono::milliseconds kInterruptInterval{500};

}  // namespace

struct BufferedSocket::Impl {
  asio::io_context context{1};
  std::optional<runtime::net::Stream> stream;
  std::function<bool()> interrupted;
  std::string host;

  bool setup_done = false;  ///< the connect or the TLS handshake
  std::string setup_failure;

  std::string read_buffer = std::string(kInitialBufferBytes, '\0');
  bool read_started = false, read_done = false;
  std::size_t read_bytes = 0;
  error_code read_error;

  std::string write_buffer;  ///< not empty while a write is in progress
  error_code write_error;    ///< not reported: the read fails too, after delivering the server's last words

  void close() {
    if (stream) stream->close();
    context.restart();
    context.run();
  }
};

BufferedSocket::BufferedSocket(std::function<bool()> interrupted) : impl_(std::make_unique<Impl>()) {
  impl_->interrupted = std::move(interrupted);
  input_ = std::string_view(impl_->read_buffer.data(), impl_->read_buffer.size()).substr(0, 0);
}

BufferedSocket::~BufferedSocket() {
  output_.clear();
  impl_->close();
}

Result<bool> BufferedSocket::wait_for(const bool& done, Clock::time_point deadline) {
  auto& context = impl_->context;
  context.restart();
  context.poll();
  while (!done) {
    const auto now = Clock::now();
    if (now >= deadline) return false;
    const auto check_at = now + kInterruptInterval;
    if (context.run_one_until(std::min(deadline, check_at)) == 0 && check_at < deadline && impl_->interrupted &&
        impl_->interrupted())
      return core::unavailable("stopped while waiting for the server");
  }
  return true;
}

Result<void> BufferedSocket::connect(std::string_view address, Clock::time_point deadline) {
  auto& state = *impl_;
  const auto authority = runtime::net::parse_authority(address, 0);
  if (!authority) return core::unavailable(authority.error().message);
  state.host = authority.value().host;
  error_code error;
  const auto entries =
      asio::ip::tcp::resolver(state.context).resolve(state.host, std::to_string(authority.value().port), error);
  auto failure = error.message();
  auto untried = static_cast<int>(entries.size());
  for (auto& entry : entries) {
    asio::ip::tcp::socket socket(state.context);
    socket.open(entry.endpoint().protocol(), error);  // Stream sets options on it; async_connect reports a failure
    state.stream.emplace(std::move(socket));
    state.setup_done = false;
    state.stream->socket().async_connect(entry.endpoint(), [&state](error_code result) {
      state.setup_failure = result ? result.message() : "";
      state.setup_done = true;
    });
    const auto now = Clock::now();
    FLEXI_TRY(const bool done, wait_for(state.setup_done, now + (deadline - now) / untried--));
    failure = done ? state.setup_failure : "Connection timed out";
    if (failure.empty()) return core::ok();
    state.close();
  }
  return core::unavailable(failure);
}

Result<void> BufferedSocket::start_tls(std::shared_ptr<const runtime::net::Tls> tls, Clock::time_point deadline) {
  auto& state = *impl_;
  if (!input_.empty()) return core::unavailable("TLS: the server sent unexpected plain text");
  state.setup_done = false;
  asio::co_spawn(state.context, state.stream->connect(std::move(tls), state.host),
                 [&state](std::exception_ptr thrown, std::string failure) {
                   state.setup_failure = thrown ? "the handshake failed" : std::move(failure);
                   state.setup_done = true;
                 });
  FLEXI_TRY(const bool done, wait_for(state.setup_done, deadline));
  if (done && state.setup_failure.empty()) return core::ok();
  return core::unavailable("TLS: " + (done ? state.setup_failure : "the handshake timed out"));
}

void BufferedSocket::start_write() {
  auto& state = *impl_;
  if (output_.empty() || !state.write_buffer.empty() || state.write_error) return;
  state.write_buffer.swap(output_);
  asio::co_spawn(state.context, state.stream->write(asio::buffer(state.write_buffer), state.write_error),
                 [this](std::exception_ptr thrown, std::size_t) {
                   if (thrown) impl_->stream->close();
                   impl_->write_buffer.clear();
                   start_write();
                 });
}

void BufferedSocket::start_read() {
  auto& state = *impl_;
  if (std::exchange(state.read_started, true)) return;
  auto& buffer = state.read_buffer;
  const auto kept = input_.size();
  if (input_.data() != buffer.data()) std::memmove(buffer.data(), input_.data(), kept);
  if (buffer.size() - kept < kMinReadBytes) buffer.resize(2 * buffer.size());
  input_ = {buffer.data(), kept};
  asio::co_spawn(state.context, state.stream->read_some(asio::buffer(buffer) + kept, state.read_error),
                 [&state](std::exception_ptr, std::size_t bytes) {
                   state.read_bytes = bytes;
                   state.read_done = true;
                 });
}

void BufferedSocket::send() {
  start_write();
  impl_->context.restart();
  impl_->context.poll();
}

Result<bool> BufferedSocket::receive(Clock::time_point deadline) {
  auto& state = *impl_;
  start_write();
  start_read();
  FLEXI_TRY(const bool done, wait_for(state.read_done, deadline));
  if (!done) return false;
  if (state.read_bytes == 0)
    return core::unavailable(state.read_error == asio::error::eof ? "the server closed the connection"
                                                                  : state.read_error.message());
  state.read_started = state.read_done = false;
  input_ = {input_.data(), input_.size() + state.read_bytes};
  return true;
}

}  // namespace flexi::drivers::tcp
