// SPDX-License-Identifier: Apache-2.0
#include "drivers/amqp/options.hpp"

#include <cmath>

#include "drivers/amqp/wire.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::drivers::amqp {

namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kDay = std::chrono::hours(24);

}  // namespace

void AmqpOptions::describe(runtime::OptionVisitor& v) {
  v.field("url", url, "RabbitMQ 3.10 or later: amqp://user:password@host:port/vhost, amqps:// for TLS; empty: the embedded queue is used",
          {.secret = true, .also_env = "AMQP_URI", .audience = runtime::kEveryday});
  v.field("tls_ca_file", tls_ca_file, "PEM file with the authorities that may sign RabbitMQ's certificate; empty: those of [tls]");
  v.field("tls_certificate_file", tls_certificate_file, "PEM file with the client certificate chain for RabbitMQ; empty: that of [tls]");
  v.field("tls_key_file", tls_key_file, "PEM file with that certificate's key");
  v.field("tls_verify", tls_verify, "Verify RabbitMQ's certificate and host name");
  v.field("prefix", prefix, "Prefix of every exchange and queue name, so that several systems can share a virtual host");
  v.field("prefetch", prefetch, "Unacknowledged messages per queue; all of them are held in memory", {.least = 1, .most = 10'000});
  v.field("concurrency", concurrency, "Messages of one queue that are handled at once; 1 keeps their order", {.least = 1, .most = {prefetch, "prefetch"}});
  v.field("confirm_window", confirm_window, "Messages that are sent and not yet confirmed by RabbitMQ", {.least = 1, .most = 65'535});
  v.field("max_waiting", max_waiting, "Messages that may wait to be published; one more is refused with 429", {.least = 1, .most = 10'000'000});
  v.field("max_waiting_bytes", max_waiting_bytes, "Memory for messages that wait to be published; beyond it they are refused with 429", {.least = 1 << 20, .most = std::int64_t{1} << 40});
  v.field("max_body_bytes", max_body_bytes, "Largest message; a larger one is refused, or becomes a dead letter if another program published it", {.least = 1024, .most = 128 << 20});
  v.field("max_waiters", max_waiters, "Callers that may wait until their message is stored; one more is refused with 429", {.least = 0, .most = 10'000'000});
  v.field("max_transient", max_transient, "Logins that may wait in RabbitMQ; one more is refused. This is an argument of the queue flexi.logins: delete that queue after a change",
          {.least = 1, .most = 10'000'000});
  v.field("retry_steps", retry_steps, "Retry queues per queue, each with a longer delay; 0: no retries", {.least = 0, .most = 10});
  v.field("retry_delay", retry_delay, "Delay before the first retry of a failed message", {.least = 1ms, .most = 24h});
  v.field("retry_factor", retry_factor, "Factor by which each further delay grows", {.least = 1, .most = 100});
  v.field("max_attempts", max_attempts, "Failed attempts after which a message becomes a dead letter; a refused connection, 429 and 503 do not count",
          {.least = 1, .most = 1'000'000, .audience = runtime::kEveryday});
  v.field("delivery_limit", delivery_limit, "Unacknowledged deliveries, as in a crash, after which RabbitMQ dead-letters a message. This is a queue argument: migrate the queues after a change (docs/deployment/rabbitmq.md)", {.least = 1, .most = 1'000'000});
  v.field("attempt_timeout", attempt_timeout, "Time that one attempt to handle a message may take", {.least = 1ms, .most = 24h});
  v.field("max_wait", max_wait, "How long a caller without a deadline waits until its message is stored", {.least = 1ms, .most = 24h});
  v.field("request_timeout", request_timeout, "Default time-out of a request from the queue flexi.requests", {.least = 1ms, .most = 24h});
  v.field("max_request_timeout", max_request_timeout, "Longest time-out that a request from flexi.requests may ask for", {.least = 1ms, .most = 24h});
  v.field("heartbeat", heartbeat, "Heartbeat interval; a connection that is silent for twice this time is closed", {.least = 1s, .most = 10min});
  v.field("connect_timeout", connect_timeout, "Time to connect to one address", {.least = 20ms, .most = 1min});
  v.field("handshake_timeout", handshake_timeout, "Time for TLS and the login", {.least = 100ms, .most = 1min});
  v.field("answer_timeout", answer_timeout, "Time for RabbitMQ to reply to a command before the connection is re-established", {.least = 1s, .most = 1h});
  v.field("reconnect_delay", reconnect_delay, "First delay before reconnecting", {.least = 1ms, .most = 1min});
  v.field("max_reconnect_delay", max_reconnect_delay, "Longest delay before reconnecting", {.least = {reconnect_delay, "reconnect_delay"}, .most = 24h});
  v.field("reconnect_patience", reconnect_patience, "How long messages wait for a lost connection before they use another transport or the spool", {.least = 0, .most = 1min});
  v.field("listener_patience", listener_patience, "How long a caller with ack: stored waits for a listener to appear", {.least = 0, .most = 1min});
  v.field("recheck", recheck, "Interval between checks of an exchange or queue that exists with other arguments", {.least = 100ms, .most = 24h, .audience = runtime::kInternal});
  v.field("browse_messages", browse_messages, "Dead letters per queue that a listing covers", {.least = 1, .most = 1'000'000});
  v.field("browse_bytes", browse_bytes, "Memory for the dead letters of a listing", {.least = 1 << 20, .most = std::int64_t{1} << 40});
}

runtime::Problems AmqpOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (!url.empty())
    if (auto parsed = parse_url(url); !parsed) problems.push_back({"url", parsed.error().message});
  if (tls_certificate_file.empty() != tls_key_file.empty()) problems.push_back({"tls_key_file", "must be set together with tls_certificate_file"});
  if (prefix.size() > 100 || prefix.find_first_of("*# \t") != std::string::npos) problems.push_back({"prefix", "must be at most 100 characters without *, # and spaces"});
  return problems;
}

milliseconds AmqpOptions::delay_of_step(std::int64_t step) const {
  const double grown = static_cast<double>(retry_delay.count()) * std::pow(retry_factor, static_cast<double>(step));
  return milliseconds(static_cast<std::int64_t>(std::min(grown, static_cast<double>(kDay.count()))));
}

namespace {
/// "orders@kafka://…" is tried again as its action says.
const AmqpOptions::Retries* retries_of(const AmqpOptions& options, std::string_view action) {
  const auto found = options.retries.find(action.substr(0, action.find('@')));
  return found == options.retries.end() ? nullptr : &found->second;
}
}  // namespace

std::vector<milliseconds> AmqpOptions::delays_of(std::string_view action) const {
  const auto* own = retries_of(*this, action);
  auto options = *this;
  if (own && own->first.count() > 0) options.retry_delay = own->first;
  std::vector<milliseconds> delays;
  for (std::int64_t step = 0; step < retry_steps; ++step) {
    auto delay = options.delay_of_step(step);
    if (own && own->longest.count() > 0) delay = std::min(delay, own->longest);
    if (delays.empty() || delay > delays.back()) delays.push_back(delay);
  }
  return delays;
}

std::int64_t AmqpOptions::max_attempts_of(std::string_view action) const {
  const auto* own = retries_of(*this, action);
  return own && own->attempts > 0 ? own->attempts : max_attempts;
}

std::string Endpoint::authority() const { return runtime::join_host_port(host, port); }

std::string Endpoint::str() const {
  std::string text = (tls ? "amqps://" : "amqp://") + authority() + "/";
  return vhost == "/" ? text : text + runtime::percent_encode(vhost);
}

core::Result<Endpoint> parse_url(std::string_view url) {
  const auto hint = runtime::advice(runtime::read_login(url));
  const auto wrong = core::invalid_argument("RabbitMQ's address must be amqp://user:password@host:port/vhost, or amqps:// for TLS" + (hint.empty() ? "" : "; " + hint));
  const auto parts = runtime::split_at_login(url);
  if (parts.prefix.empty() || url.find('\0') != url.npos) return wrong;
  // The library would take options for a part of the virtual host's name. Those of connections are settings here.
  const auto options = parts.rest.substr(runtime::without_query(parts.rest).size());
  for (const char* file : {"cert", "key", "verify"})
    if (options.find(file) != options.npos)
      return core::invalid_argument("TLS options in the query are not supported: use the settings amqp.tls_ca_file, tls_certificate_file, tls_key_file and tls_verify");
  std::string copy(url.substr(0, url.size() - options.size()));
  const bool login = !runtime::split_url(copy).login.empty();
  // One slash and nothing behind it is the virtual host "": what everybody means is the default one.
  if (copy.ends_with('/') && copy.size() > parts.prefix.size()) copy.pop_back();
  amqp_connection_info info{};
  if (amqp_parse_url(copy.data(), &info) != AMQP_STATUS_OK) return wrong;
  Endpoint endpoint;
  endpoint.host = info.host;
  endpoint.tls = info.ssl != 0;
  endpoint.user = info.user;
  endpoint.password = info.password;
  endpoint.vhost = info.vhost;
  endpoint.has_login = login;
  if (info.port < 1 || info.port > 65'535 || endpoint.host.empty()) return wrong;
  endpoint.port = static_cast<std::uint16_t>(info.port);
  for (unsigned char c : endpoint.host)
    if (c <= 0x20 || c >= 0x7f || c == '/' || c == '?' || c == '#') return wrong;
  return endpoint;
}

}  // namespace flexi::drivers::amqp
