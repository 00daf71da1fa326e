// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/net/stream.hpp"

namespace flexi::transports::rpc {

/// Lets the system notice a peer that vanished without a word: a tail may have nothing to say for days, so no time-out
/// of ours does.
void notice_a_vanished_peer(boost::asio::ip::tcp::socket& socket);

/// Says that nothing more comes, and drops what the peer still sends until it has closed, too, or somebody closes the
/// socket. Closing while unread bytes wait would reset the connection, and the peer might never read why.
boost::asio::awaitable<void> wait_for_the_peers_end(runtime::net::Stream& stream);

}  // namespace flexi::transports::rpc
