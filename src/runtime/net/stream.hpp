// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <string>

#include "runtime/net/tls.hpp"

namespace flexi::runtime::net {

class TlsSession;

/// A connected socket, plain or under TLS. One read and one write at a time, side by side. A plain one costs what its
/// socket does.
/// Cancellation: as the socket's; cancel() and close() end what waits
/// Lifetime/threads: one thread
class Stream {
 public:
  using Socket = boost::asio::ip::tcp::socket;

  explicit Stream(Socket socket);
  Stream(Stream&&) noexcept;
  Stream& operator=(Stream&&) noexcept;
  ~Stream();

  Socket& socket() { return socket_; }
  const Socket& socket() const { return socket_; }
  bool secure() const { return tls_ != nullptr; }

  /// Shakes hands as a server.
  /// @return why not, in words; empty: done
  boost::asio::awaitable<std::string> accept(std::shared_ptr<const Tls> tls);
  /// … as a client.
  /// @param name whom the certificate must be for
  boost::asio::awaitable<std::string> connect(std::shared_ptr<const Tls> tls, std::string name);
  /// After a handshake that failed: the peer spoke plain text, and would read an answer in it.
  bool peer_is_plain() const;

  boost::asio::awaitable<std::size_t> read_some(boost::asio::mutable_buffer buffer, boost::system::error_code& ec);
  /// @param stop ends this read alone
  boost::asio::awaitable<std::size_t> read_some(boost::asio::mutable_buffer buffer, boost::system::error_code& ec,
                                                boost::asio::cancellation_slot stop);
  /// All of it.
  /// @return how much has left, where that is not all
  boost::asio::awaitable<std::size_t> write(boost::asio::const_buffer bytes, boost::system::error_code& ec);
  boost::asio::awaitable<std::size_t> write_some(boost::asio::const_buffer bytes, boost::system::error_code& ec);
  /// What the socket takes without waiting. The rest must be written next, and unchanged.
  std::size_t write_now(boost::asio::const_buffer bytes, boost::system::error_code& ec);

  /// The peer has said that nothing more comes from it. Asked while nobody reads.
  bool peer_ended();
  /// Nothing has come, not even an end: a kept connection may be used again. Asked while nobody reads.
  bool silent();

  /// Says that nothing more comes. What the peer still sends can be read.
  boost::asio::awaitable<void> shutdown();
  void cancel();
  void close();

 private:
  boost::asio::awaitable<std::string> shake_hands();
  boost::asio::awaitable<std::size_t> read_tls(boost::asio::mutable_buffer buffer, boost::system::error_code& ec,
                                               boost::asio::cancellation_slot stop);
  boost::asio::awaitable<std::size_t> write_tls(boost::asio::const_buffer bytes, boost::system::error_code& ec);
  boost::asio::awaitable<std::size_t> write_some_tls(boost::asio::const_buffer bytes, boost::system::error_code& ec);
  bool take_what_came();

  Socket socket_;
  std::unique_ptr<TlsSession> tls_;  ///< null: plain text
};

}  // namespace flexi::runtime::net
