// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/websocket/stream.hpp>
#include <string>

#include "runtime/net/stream.hpp"

namespace flexi::transports::ws {

/// A connected Stream, plain or under TLS, as Beast reads and writes it.
/// Lifetime/threads: one thread; outlives what it has begun, which close() ends
class Socket {
 public:
  using executor_type = boost::asio::any_io_executor;

  explicit Socket(runtime::net::Stream stream) : stream_(std::move(stream)) {}
  /// Read already, and to be read again before all else.
  void put_back(std::string_view bytes) { head_ = bytes; }
  executor_type get_executor() { return stream_.socket().get_executor(); }
  runtime::net::Stream& stream() { return stream_; }

  template <class Buffers, class Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    if (!stream_.secure() && head_.empty())
      return stream_.socket().async_read_some(buffers, std::forward<Token>(token));
    const boost::asio::mutable_buffer first = *boost::asio::buffer_sequence_begin(buffers);
    return start([first](Socket& self, Done& done) { return self.read(first, done); }, token);
  }
  template <class Buffers, class Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    if (!stream_.secure()) return stream_.socket().async_write_some(buffers, std::forward<Token>(token));
    // A frame's head and its text leave together.
    out_.clear();
    for (boost::asio::const_buffer part : boost::beast::buffers_range_ref(buffers)) {
      out_.append(static_cast<const char*>(part.data()), std::min(part.size(), kMostAtOnce - out_.size()));
      if (out_.size() == kMostAtOnce) break;
    }
    return start([](Socket& self, Done& done) { return self.write(done); }, token);
  }
  void close() { stream_.close(); }

 private:
  static constexpr std::size_t kMostAtOnce = 256 * 1024;
  struct Done {
    boost::system::error_code error;
    std::size_t size = 0;
  };
  boost::asio::awaitable<void> read(boost::asio::mutable_buffer into, Done& done) {
    if (head_.empty()) done.size = co_await stream_.read_some(into, done.error);
    else head_.erase(0, done.size = boost::asio::buffer_copy(into, boost::asio::buffer(head_)));
  }
  boost::asio::awaitable<void> write(Done& done) {
    done.size = co_await stream_.write_some(boost::asio::buffer(out_), done.error);
  }

  template <class Work, class Token>
  auto start(Work work, Token& token) {
    auto begin = [this, work](auto handler) {
      auto done = std::make_unique<Done>();
      auto task = work(*this, *done);
      boost::asio::co_spawn(get_executor(), std::move(task),
                            [done = std::move(done), handler = std::move(handler)](const std::exception_ptr&) mutable {
                              std::move(handler)(done->error, done->size);
                            });
    };
    return boost::asio::async_initiate<Token, void(boost::system::error_code, std::size_t)>(std::move(begin), token);
  }

  runtime::net::Stream stream_;
  std::string head_, out_;
};

// Beast ends the connection below a WebSocket by these.
inline void beast_close_socket(Socket& socket) { socket.close(); }
inline void teardown(boost::beast::role_type, Socket& socket, boost::system::error_code& ec) {
  socket.close();
  ec = {};
}
template <class Handler>
void async_teardown(boost::beast::role_type, Socket& socket, Handler&& handler) {
  socket.close();
  boost::asio::post(socket.get_executor(), [handler = std::forward<Handler>(handler)]() mutable {
    std::move(handler)(boost::system::error_code());
  });
}

/// Without compression: most messages are short, and each would keep 300 KiB for it.
using WebSocket = boost::beast::websocket::stream<Socket, false>;

}  // namespace flexi::transports::ws
