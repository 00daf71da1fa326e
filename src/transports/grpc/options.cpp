// SPDX-License-Identifier: Apache-2.0
#include "transports/grpc/options.hpp"

#include "runtime/net/address.hpp"

namespace flexi::transports::grpc {

using namespace std::chrono_literals;

namespace {

void check_pair(runtime::Problems& problems, const std::string& certificate, const std::string& key) {
  if (certificate.empty() != key.empty()) problems.push_back({certificate.empty() ? "certificate_file" : "key_file", "a certificate and its key must be set together"});
}

constexpr std::int64_t kMaxWindow = 1 << 30;

}  // namespace

void GrpcServerOptions::describe(runtime::OptionVisitor& v) {
  v.field("listen", listen, "Address and port for gRPC; port 0 picks a free one, and empty turns gRPC off", {.audience = runtime::kEveryday});
  v.field("certificate_file", certificate_file, "PEM file with a certificate chain for gRPC alone; empty: that of [tls]");
  v.field("key_file", key_file, "PEM file with that certificate's key");
  v.field("max_message_bytes", max_message_bytes, "Largest request and response; a larger one is RESOURCE_EXHAUSTED", {.least = 1, .most = 1 << 30});
  v.field("max_header_bytes", max_header_bytes, "Largest request header (metadata)", {.least = 1024, .most = 60 * 1024});
  v.field("max_connections", max_connections, "Connections that may be open at once; one more is closed", {.least = 1, .most = 1'000'000});
  v.field("max_concurrent_streams", max_concurrent_streams, "Concurrent calls per connection", {.least = 1, .most = 100'000});
  v.field("max_buffered_bytes", max_buffered_bytes, "Memory for requests and responses, per core; beyond it calls are RESOURCE_EXHAUSTED", {.least = 1 << 20, .most = std::int64_t{1} << 40});
  v.field("max_connection_bytes", max_connection_bytes, "The share of max_buffered_bytes that one connection may use", {.least = 1 << 20, .most = std::int64_t{1} << 40});
  v.field("stream_window_bytes", stream_window_bytes, "Flow-control window of a request stream", {.least = 1024, .most = kMaxWindow, .audience = runtime::kInternal});
  v.field("max_resets_per_second", max_resets_per_second, "Calls that one connection may cancel per second; a burst of ten times as many closes it", {.least = 1, .most = 1'000'000, .audience = runtime::kInternal});
  v.field("max_control_frames_per_second", max_control_frames_per_second, "Pings, settings and empty frames that one connection may send per second; a burst of ten times as many closes it",
          {.least = 10, .most = 1'000'000, .audience = runtime::kInternal});
  v.field("compress_from_bytes", compress_from_bytes, "Responses of this size or more are gzipped for callers that accept it; 0: never", {.least = 0, .most = 1 << 30});
  v.field("max_bulk_in_flight", max_bulk_in_flight, "Unacknowledged messages per bulk stream; beyond it reading pauses", {.least = 1, .most = 100'000});
  v.field("handshake_timeout", handshake_timeout, "Time for the TLS and HTTP/2 handshakes", {.least = 20ms, .most = 24h});
  v.field("settings_timeout", settings_timeout, "Time for a client to acknowledge the HTTP/2 settings", {.least = 20ms, .most = 24h, .audience = runtime::kInternal});
  v.field("message_timeout", message_timeout, "Time for a message to arrive, from its first byte; then its call is DEADLINE_EXCEEDED", {.least = 20ms, .most = 24h});
  v.field("idle_timeout", idle_timeout, "A connection without calls is closed after this time", {.least = 20ms, .most = 24h});
  v.field("write_timeout", write_timeout, "Time for a client to read pending data", {.least = 20ms, .most = 24h});
  v.field("keep_alive", keep_alive, "A client that has been silent for this long is pinged", {.least = 20ms, .most = 24h});
  v.field("keep_alive_timeout", keep_alive_timeout, "Time for the reply to a keep-alive ping before the connection is closed", {.least = 20ms, .most = 24h});
  v.field("min_ping_interval", min_ping_interval, "Minimum time between a client's pings without data; three violations close the connection", {.least = 0, .most = 24h, .audience = runtime::kInternal});
  v.field("default_timeout", default_timeout, "Time-out of a unary call that has no deadline", {.least = 1ms, .most = 24h});
  v.field("max_timeout", max_timeout, "Longest time-out that a unary call may ask for", {.least = 1ms, .most = 24h});
  v.field("drain_linger", drain_linger, "Time at shutdown in which calls that are already in transit are still accepted", {.least = 0, .most = 1min, .audience = runtime::kInternal});
}

runtime::Problems GrpcServerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto endpoint = runtime::net::parse_listen(listen, 50001); !endpoint) problems.push_back({"listen", endpoint.error().message});
  check_pair(problems, certificate_file, key_file);
  return problems;
}

void GrpcClientOptions::describe(runtime::OptionVisitor& v) {
  v.field("ca_file", ca_file, "PEM file with the authorities that may sign the certificates of grpcs:// services; empty: those of [tls]");
  v.field("verify_peer", verify_peer, "Verify the certificate and host name of grpcs:// services");
  v.field("certificate_file", certificate_file, "PEM file with the client certificate chain for services that ask for one; empty: that of [tls]");
  v.field("key_file", key_file, "PEM file with that certificate's key");
  v.field("max_message_bytes", max_message_bytes, "Largest response; a call with a larger one fails", {.least = 1024, .most = 1 << 30});
  v.field("max_header_bytes", max_header_bytes, "Largest response header; a call with a larger one fails", {.least = 1024, .most = 60 * 1024});
  v.field("max_concurrent_calls", max_concurrent_calls, "Concurrent calls per connection; the service's own limit applies too", {.least = 1, .most = 1'000'000});
  v.field("max_waiting", max_waiting, "Calls to one service that may wait for their turn, per core; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("stream_window_bytes", stream_window_bytes, "Flow-control window of a response stream", {.least = 1024, .most = kMaxWindow, .audience = runtime::kInternal});
  v.field("compress_from_bytes", compress_from_bytes, "Requests of this size or more are gzipped; 0: none", {.least = 0, .most = 1 << 30});
  v.field("handshake_timeout", handshake_timeout, "Time for the TLS and HTTP/2 handshakes before the address is ejected", {.least = 20ms, .most = 1min});
  BalancerOptions::describe(v);
  v.field("idle_timeout", idle_timeout, "An idle connection is closed after this time", {.least = 100ms, .most = 24h});
  v.field("keep_alive", keep_alive, "A service that has been silent for this long during a call is pinged", {.least = 20ms, .most = 24h});
  v.field("keep_alive_timeout", keep_alive_timeout, "Time for the reply to a keep-alive ping before the connection is closed", {.least = 20ms, .most = 24h});
}

runtime::Problems GrpcClientOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  check_pair(problems, certificate_file, key_file);
  return problems;
}

}  // namespace flexi::transports::grpc
