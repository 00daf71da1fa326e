// SPDX-License-Identifier: Apache-2.0
#include "transports/ws/options.hpp"

#include "runtime/net/address.hpp"

namespace flexi::transports::ws {

using namespace std::chrono_literals;

void WsServerOptions::describe(runtime::OptionVisitor& v) {
  v.field("listen", listen, "Address and port for WebSocket; port 0 picks a free one, and empty turns WebSocket off",
          {.audience = runtime::kEveryday});
  v.field("max_payload_bytes", max_payload_bytes, "Largest payload; a larger one is refused",
          {.least = 1, .most = 1 << 28});
  v.field("max_connections", max_connections, "Connections that may be open at once; one more is refused",
          {.least = 1, .most = 1'000'000});
  v.field("max_connection_calls", max_connection_calls, "Concurrent calls per connection; beyond it reading pauses",
          {.least = 1, .most = 10'000});
  v.field("max_unsent_bytes", max_unsent_bytes,
          "Size of the responses that a client has not read yet; beyond it reading pauses",
          {.least = 64 * 1024, .most = 1 << 30});
  v.field("handshake_timeout", handshake_timeout, "Time for the WebSocket handshake", {.least = 20ms, .most = 24h});
  v.field("idle_timeout", idle_timeout, "A client that does not answer a ping for this time is disconnected",
          {.least = 1s, .most = 24h});
  v.field("write_timeout", write_timeout, "Time for a client to read a response", {.least = 20ms, .most = 24h});
  v.field("default_timeout", default_timeout, "Time-out of a call that has no timeout_ms", {.least = 1ms, .most = 24h});
  v.field("max_timeout", max_timeout, "Longest time-out that timeout_ms may ask for", {.least = 1ms, .most = 24h});
}

runtime::Problems WsServerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto endpoint = runtime::net::parse_listen(listen, 80); !endpoint)
    problems.push_back({"listen", endpoint.error().message});
  return problems;
}

}  // namespace flexi::transports::ws
