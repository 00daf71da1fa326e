// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/options.hpp"

#include "runtime/net/address.hpp"

namespace flexi::transports::rpc {

using namespace std::chrono_literals;

void RpcServerOptions::describe(runtime::OptionVisitor& v) {
  v.field("listen", listen, "Address and port for Cap'n Proto and Go's net/rpc; port 0 picks a free one, and empty turns RPC off", {.audience = runtime::kEveryday});
  v.field("max_payload_bytes", max_payload_bytes, "Largest payload; a larger one is refused", {.least = 1, .most = 1 << 28});
  v.field("max_nesting", max_nesting, "Maximum nesting depth of a message", {.least = 10, .most = 64, .audience = runtime::kInternal});
  v.field("max_connections", max_connections, "Connections that may be open at once; one more gets an error and is closed", {.least = 1, .most = 1'000'000});
  v.field("max_calls", max_calls, "Calls that may run at once; one more is refused as overloaded", {.least = 1, .most = 1'000'000});
  v.field("max_connection_calls", max_connection_calls, "Calls of one connection that may run at once; one more is refused as overloaded", {.least = 1, .most = 1'000'000});
  v.field("max_unreleased", max_unreleased, "Results that a client may leave unreleased; beyond it the connection is closed", {.least = 2, .most = 10'000'000, .audience = runtime::kInternal});
  v.field("max_capabilities", max_capabilities, "Objects that one message may carry", {.least = 1, .most = 10'000, .audience = runtime::kInternal});
  v.field("flow_limit_bytes", flow_limit_bytes, "Memory for the running calls of one connection; beyond it reading pauses", {.least = 64 * 1024, .most = 1 << 30});
  v.field("max_unsent_bytes", max_unsent_bytes, "Size of the responses that a client has not read yet; beyond it reading pauses", {.least = 64 * 1024, .most = 1 << 30});
  v.field("handshake_timeout", handshake_timeout, "Time for a new connection to send its first message; silent ones are closed sooner at the connection limit", {.least = 20ms, .most = 24h});
  v.field("message_timeout", message_timeout, "Time for a message to arrive, from its first byte", {.least = 20ms, .most = 24h});
  v.field("idle_timeout", idle_timeout, "A connection without calls is closed after this time", {.least = 20ms, .most = 24h});
  v.field("go_idle_timeout", go_idle_timeout, "Idle time-out for Go clients, which do not reconnect by themselves", {.least = 20ms, .most = 24h});
  v.field("write_timeout", write_timeout, "Time for a client to read a response", {.least = 20ms, .most = 24h});
  v.field("default_timeout", default_timeout, "Time-out of a call that has no timeoutMs", {.least = 1ms, .most = 24h});
  v.field("max_timeout", max_timeout, "Longest time-out that timeoutMs may ask for", {.least = 1ms, .most = 24h});
  v.field("drain_linger", drain_linger, "Time at shutdown between notifying idle connections and closing them", {.least = 0, .most = 1min, .audience = runtime::kInternal});
}

runtime::Problems RpcServerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto endpoint = runtime::net::parse_listen(listen, 5001); !endpoint) problems.push_back({"listen", endpoint.error().message});
  return problems;
}

void RpcClientOptions::describe(runtime::OptionVisitor& v) {
  v.field("event_buffer", event_buffer, "Events of a log tail that are buffered for a slow reader; beyond it the service waits", {.least = 1, .most = 1'000'000});
  PeerClientOptions::describe(v);
}

}  // namespace flexi::transports::rpc
