// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>

#include "core/handler.hpp"
#include "runtime/net/address.hpp"
#include "runtime/net/stream.hpp"

namespace flexi::runtime::net {

/// How a peer's addresses are connected to.
struct Dialling {
  std::chrono::milliseconds connect_timeout{250};
  std::chrono::milliseconds handshake_timeout{2'000};  ///< for TLS
  Trust trust{};                                       ///< without a Tls: plain text; else `name` says whom to meet
};

/// `given` made whole for a peer: whom to meet is the first of its hosts, where nothing else is said.
/// @param secure its endpoint's scheme is one over TLS; else there is none
/// @return invalid_argument where that wants a Tls, and there is none
core::Result<Trust> trust_in(const Authority& peer, bool secure, Trust given);

/// Connects and shakes hands.
/// @return unavailable with the address and why; cancelled where its caller left
core::awaitable<core::Result<Stream>> dial(boost::asio::any_io_executor executor,
                                           boost::asio::ip::tcp::endpoint endpoint, Dialling how);

}  // namespace flexi::runtime::net
