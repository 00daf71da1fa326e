// SPDX-License-Identifier: Apache-2.0
#include "transports/http/options.hpp"

#include "runtime/net/address.hpp"
#include "transports/http/client_address.hpp"

namespace flexi::transports::http {

using namespace std::chrono_literals;

void HttpServerOptions::describe(runtime::OptionVisitor& v) {
  v.field("listen", listen, "Address and port for HTTP; port 0 picks a free one", {.never_empty = true, .audience = runtime::kEveryday});
  v.field("max_body_bytes", max_body_bytes, "Largest request body; a larger one is refused (400 on contract calls, 413 elsewhere)", {.least = 1, .most = 1 << 30});
  v.field("max_header_bytes", max_header_bytes, "Largest request header; a larger one is refused with 431", {.least = 1024, .most = 1 << 20});
  v.field("max_connections", max_connections, "Connections that may be open at once; one more gets 503", {.least = 1, .most = 1'000'000});
  v.field("max_buffered_bytes", max_buffered_bytes, "Memory for request bodies, per core; beyond it, a body that is still arriving gets 503",
          {.least = {max_body_bytes, "max_body_bytes"}, .most = std::int64_t{1} << 40});
  v.field("max_pipelined", max_pipelined, "Pipelined requests of one connection whose responses are sent together", {.least = 1, .most = 10'000, .audience = runtime::kInternal});
  v.field("header_timeout", header_timeout, "Time for a request's header to arrive, from its first byte", {.least = 20ms, .most = 24h});
  v.field("body_timeout", body_timeout, "Time for a request's body to arrive, from the end of its header", {.least = 20ms, .most = 24h});
  v.field("idle_timeout", idle_timeout, "How long a connection is kept open between two requests", {.least = 20ms, .most = 24h});
  v.field("write_timeout", write_timeout, "Time for a client to read a response", {.least = 20ms, .most = 24h});
  v.field("default_timeout", default_timeout, "Time-out of a request that has no X-Flexi-Timeout-Ms", {.least = 1ms, .most = 24h});
  v.field("max_timeout", max_timeout, "Longest time-out that X-Flexi-Timeout-Ms may ask for", {.least = 1ms, .most = 24h});
  v.field("event_keep_alive", event_keep_alive, "Interval of the comments that keep an idle event stream open through proxies", {.least = 20ms, .most = 24h});
  v.field("drain_linger", drain_linger, "Time at shutdown in which an idle connection may send one last request", {.least = 0, .most = 1min, .audience = runtime::kInternal});
  v.field("allowed_origins", allowed_origins, "Further web origins whose pages may read and administer, e.g. https://ops.example.com", {.audience = runtime::kEveryday});
  v.field("trusted_proxies", trusted_proxies, "Addresses and networks of proxies whose X-Forwarded-For is trusted, e.g. 10.0.0.0/8", {.audience = runtime::kEveryday});
}

runtime::Problems HttpServerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto endpoint = runtime::net::parse_listen(listen, 80); !endpoint) problems.push_back({"listen", endpoint.error().message});
  for (auto& origin : allowed_origins)
    if (!(origin.starts_with("http://") || origin.starts_with("https://")) || origin.find('/', 8) != std::string::npos)
      problems.push_back({"allowed_origins", "\"" + origin + "\" must be an origin such as https://ops.example.com"});
  for (auto& proxy : trusted_proxies)
    if (!Network::parse(proxy)) problems.push_back({"trusted_proxies", "\"" + proxy + "\" must be an address or a network such as 10.0.0.0/8"});
  return problems;
}

void HttpClientOptions::describe(runtime::OptionVisitor& v) {
  v.field("max_connections", max_connections, "Connections to one service, per core", {.least = 1, .most = 10'000});
  v.field("max_waiting", max_waiting, "Calls to one service that may wait for a connection, per core; one more is refused with 429", {.least = 0, .most = 1'000'000});
  v.field("max_pipelined", max_pipelined, "Log entries in flight on the pipelined connection", {.least = 1, .most = 100'000, .audience = runtime::kInternal});
  v.field("max_buffered_bytes", max_buffered_bytes, "Memory for pending requests to one service, per core; beyond it calls are refused with 429",
          {.least = 1024, .most = std::int64_t{1} << 40});
  v.field("pipeline_logs", pipeline_logs, "Send log entries over one pipelined connection per core; turn this off if the logger is not FlexiConnect's");
  v.field("max_answer_bytes", max_answer_bytes, "Largest response; a call with a larger one fails", {.least = 1024, .most = 1 << 30});
  BalancerOptions::describe(v);
  v.field("idle_timeout", idle_timeout, "An idle connection is closed after this time; keep it below the service's own time-out", {.least = 100ms, .most = 24h});
}

}  // namespace flexi::transports::http
