// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace flexi::transports::rpc::go {

/// What a client of port 5001 speaks.
/// Unknown: not enough has come; connect: HTTP's CONNECT, and gob behind it.
enum class Protocol { unknown, capnp, gob, json, connect };

/// Tells the protocols apart by the bytes that a connection begins with. What is none of them is capnp's to refuse.
Protocol protocol_of(std::string_view head);

/// What rpc.DialHTTP sends and waits for. Its request line and the empty line end with a line feed alone.
/// Source: package net/rpc, client.go, DialHTTPPath; server.go, ServeHTTP
inline constexpr std::string_view kConnected = "HTTP/1.0 200 Connected to Go RPC\n\n";
inline constexpr std::size_t kMaxConnectBytes = 8 * 1024;
/// @return the size of the request up to its empty line; 0: that has not come yet
std::size_t measure_connect(std::string_view head);

}  // namespace flexi::transports::rpc::go
