// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/connection.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <cstring>

#include "core/error_codes.hpp"
#include "core/message_id.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "runtime/net/address.hpp"
#include "runtime/net/dial.hpp"

namespace flexi::connectors::mqtt {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kConnectTimeout{1'000}, kStep{100};
constexpr std::chrono::seconds kAnswer{4};
constexpr int kKeepAliveSeconds = 60, kMostPacketsAtOnce = 1'000;
constexpr int kSessionPresent = 1;  ///< a flag of CONNACK

core::awaitable<void> knock(asio::io_context& context, std::string host, std::string& failure) {
  const auto authority = runtime::net::parse_authority(host, 0).value();
  boost::system::error_code ec;
  asio::ip::tcp::resolver resolver(context);
  const auto found = resolver.resolve(authority.host, std::to_string(authority.port), ec);
  failure = host + ": " + ec.message();
  for (auto& entry : found) {
    const auto stream =
        co_await runtime::net::dial(context.get_executor(), entry.endpoint(), {.connect_timeout = kConnectTimeout});
    failure = stream ? "" : stream.error().detail;
    if (stream) co_return;
  }
}

/// The library connects without a limit of time, so that a host that swallows everything would hold its thread for
/// minutes: ask first.
/// @return why it can't be reached; empty: it can
std::string knock_at(const std::string& host) {
  asio::io_context context;
  std::string failure;
  asio::co_spawn(context, knock(context, host, failure), [](std::exception_ptr) {});
  context.run();
  return failure;
}

}  // namespace

/// Source: MQTT 5, section 2.4, and 3.1.1, section 3.2.2.3, whose numbers are below 6
core::Error refusal(const std::string& name, int reason) {
  const auto why = name + ": " + (reason < 6 ? mosquitto_connack_string(reason) : mosquitto_reason_string(reason));
  switch (reason) {
    case 1:
    case MQTT_RC_UNSUPPORTED_PROTOCOL_VERSION: return core::invalid_argument(why + ": try the option version=3.1.1");
    case 4:
    case 5:
    case MQTT_RC_BAD_USERNAME_OR_PASSWORD:
    case MQTT_RC_NOT_AUTHORIZED:
    case MQTT_RC_BANNED: return core::permission_denied(why + " (check the login, client_id and topic)");
    case MQTT_RC_SESSION_TAKEN_OVER: return core::unavailable(why + ": another client has the same client_id");
    case 2:
    case MQTT_RC_CLIENTID_NOT_VALID:
    case MQTT_RC_TOPIC_FILTER_INVALID:
    case MQTT_RC_TOPIC_NAME_INVALID:
    case MQTT_RC_PACKET_TOO_LARGE:
    case MQTT_RC_PAYLOAD_FORMAT_INVALID:
    case MQTT_RC_RETAIN_NOT_SUPPORTED:
    case MQTT_RC_QOS_NOT_SUPPORTED:
    case MQTT_RC_SHARED_SUBS_NOT_SUPPORTED:
    case MQTT_RC_WILDCARD_SUBS_NOT_SUPPORTED: return core::invalid_argument(why);
    default: return core::unavailable(why);
  }
}

Result<std::unique_ptr<Connection>> Connection::open(const Server& server, std::chrono::seconds keep,
                                                     Listener& listener, Clock::time_point until) {
  static const int initialized = mosquitto_lib_init();
  (void)initialized;
  std::string reasons;
  for (auto& host : server.hosts) {
    std::unique_ptr<Connection> connection(new Connection(server, listener));
    const auto begun = connection->begin(host, keep, until);
    if (begun) return connection;
    if (begun.error().kind != core::ErrorKind::unavailable) return begun.error();
    const auto cause = core::without_subject(begun.error().message, server.name);
    reasons.append(reasons.empty() ? "" : "; ").append(host).append(": ").append(cause);
  }
  return drivers::unreachable(server.name, reasons);
}

Result<std::string> Connection::probe(Server server) {
  Listener ignored;
  // The same id would disconnect a running source. A server may accept only ids with a certain prefix.
  if (!server.client_id.empty()) server.client_id += "-" + core::MessageId::generate().str().substr(28);
  FLEXI_TRY(open(server, std::chrono::seconds(0), ignored, Clock::now() + kAnswer));
  return std::string();
}

/// Without a goodbye where messages wait for their acknowledgement: it would leave behind that.
Connection::~Connection() {
  if (!client_ || mosquitto_want_write(client_.get())) return;
  // Closing a socket with unread messages resets the connection, and the server would lose our last acknowledgements.
  pollfd socket{.fd = ::dup(mosquitto_socket(client_.get())), .events = POLLIN, .revents = 0};
  mosquitto_disconnect(client_.get());
  mosquitto_loop_write(client_.get(), 1);
  if (socket.fd < 0) return;
  constexpr int kLingerMilliseconds = 250;
  std::array<char, 16 * 1024> unread{};
  const auto until = Clock::now() + 2 * milliseconds(kLingerMilliseconds);
  while (Clock::now() < until && ::poll(&socket, 1, kLingerMilliseconds) > 0 &&
         ::read(socket.fd, unread.data(), unread.size()) > 0) {
  }
  ::close(socket.fd);
}

Result<void> Connection::begin(const std::string& host, std::chrono::seconds keep, Clock::time_point until) {
  if (auto why = knock_at(host); !why.empty()) return core::unavailable(why);
  const bool keeps = keep.count() > 0;
  client_.reset(mosquitto_new(server_.client_id.empty() ? nullptr : server_.client_id.c_str(), !keeps, this));
  auto* client = client_.get();
  if (!client) return core::internal(server_.name + ": " + std::strerror(errno));
  mosquitto_threaded_set(client, true);  // else it writes whenever it has something to say
  mosquitto_int_option(client, MOSQ_OPT_PROTOCOL_VERSION, server_.version_5 ? MQTT_PROTOCOL_V5 : MQTT_PROTOCOL_V311);
  mosquitto_int_option(client, MOSQ_OPT_RECEIVE_MAXIMUM, kMaxInFlight);
  mosquitto_int_option(client, MOSQ_OPT_SEND_MAXIMUM, kMaxInFlight);
  mosquitto_int_option(client, MOSQ_OPT_TCP_NODELAY, 1);
  if (!server_.user.empty()) mosquitto_username_pw_set(client, server_.user.c_str(), server_.password.c_str());
  if (server_.secure) {
    FLEXI_TRY(use_tls());
  }
  set_callbacks();
  mosquitto_property* list = nullptr;
  if (keeps && server_.version_5)
    mosquitto_property_add_int32(&list, MQTT_PROP_SESSION_EXPIRY_INTERVAL, static_cast<std::uint32_t>(keep.count()));
  const Properties properties(list);
  const auto there = runtime::net::parse_authority(host, 0).value();
  FLEXI_TRY(check(mosquitto_connect_bind_v5(client, there.host.c_str(), there.port, kKeepAliveSeconds, nullptr, list)));
  while (!connected_) {
    FLEXI_TRY(write());
    FLEXI_TRY(read(kStep));
    if (Clock::now() > until) return core::unavailable(host + ": no answer in time");
  }
  mosquitto_log_callback_set(client, nullptr);
  return core::ok();
}

Result<void> Connection::use_tls() {
  const auto& [certificate, key, authorities, verify] = server_.tls;
  const auto file = [](const std::string& name) { return name.empty() ? nullptr : name.c_str(); };
  auto* client = client_.get();
  if (authorities.empty()) mosquitto_int_option(client, MOSQ_OPT_TLS_USE_OS_CERTS, 1);
  if (!authorities.empty() || !certificate.empty()) {
    const auto* system = authorities.empty() ? "/etc/ssl/certs" : nullptr;
    FLEXI_TRY(check(mosquitto_tls_set(client, file(authorities), system, file(certificate), file(key), nullptr)));
  }
  FLEXI_TRY(check(mosquitto_tls_opts_set(client, verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr, nullptr)));
  return check(mosquitto_tls_insecure_set(client, !verify));
}

void Connection::set_callbacks() {
  auto* client = client_.get();
  mosquitto_connect_v5_callback_set(client, [](mosquitto*, void* connection, int reason, int flags,
                                               const mosquitto_property* properties) {
    of(connection).connected_ = reason == 0;
    mosquitto_property_read_byte(properties, MQTT_PROP_RETAIN_AVAILABLE, &of(connection).retain_available_, false);
    if (reason == 0) of(connection).listener_.on_connected((flags & kSessionPresent) != 0);
    else of(connection).refused_ = refusal(of(connection).server_.name, reason);
  });
  mosquitto_disconnect_v5_callback_set(client, [](mosquitto*, void* connection, int reason, const mosquitto_property*) {
    if (reason >= MQTT_RC_UNSPECIFIED && !of(connection).refused_)
      of(connection).refused_ = refusal(of(connection).server_.name, reason);
  });
  mosquitto_subscribe_v5_callback_set(client, [](mosquitto*, void* connection, int, int count, const int* granted,
                                                 const mosquitto_property*) {
    if (count < 1) return;
    if (granted[0] < MQTT_RC_UNSPECIFIED) of(connection).listener_.on_subscribed(granted[0]);
    else
      of(connection).refused_ =
          refusal(of(connection).server_.name, granted[0] == MQTT_RC_UNSPECIFIED ? MQTT_RC_NOT_AUTHORIZED : granted[0]);
  });
  mosquitto_message_v5_callback_set(client, [](mosquitto*, void* connection, const mosquitto_message* message,
                                               const mosquitto_property* properties) {
    of(connection).listener_.on_message(*message, properties);
  });
  mosquitto_log_callback_set(client, [](mosquitto*, void* connection, int level, const char* text) {
    auto& complaint = of(connection).complaint_;
    // It repeats itself.
    if (level == MOSQ_LOG_ERR && !complaint.contains(text)) complaint.append(" ").append(text);
  });
  mosquitto_publish_v5_callback_set(client, [](mosquitto*, void* connection, int number, int reason,
                                               const mosquitto_property*) {
    of(connection).listener_.on_published(number, reason);
  });
}

Result<void> Connection::check(int error) {
  if (refused_) return *refused_;
  if (error == MOSQ_ERR_SUCCESS) return core::ok();
  const std::string why = error == MOSQ_ERR_ERRNO ? std::strerror(errno) : mosquitto_strerror(error);
  return core::unavailable(server_.name + ": " + why + complaint_);
}

/// What TLS has decrypted is on no socket any more.
bool Connection::wait_for_bytes(milliseconds patience) const {
  auto* tls = static_cast<SSL*>(mosquitto_ssl_get(client_.get()));
  if (tls && SSL_pending(tls) > 0) return true;
  pollfd socket{.fd = mosquitto_socket(client_.get()), .events = POLLIN, .revents = 0};
  // mosquitto sends each acknowledgement by itself, and by Nagle's algorithm the second not before TCP has confirmed
  // the first: else 40 ms later.
  const int at_once = 1;
  if (patience.count() > 0) ::setsockopt(socket.fd, IPPROTO_TCP, TCP_QUICKACK, &at_once, sizeof(at_once));
  return ::poll(&socket, 1, static_cast<int>(patience.count())) > 0;
}

Result<void> Connection::read(milliseconds patience) {
  for (int count = 0; count < kMostPacketsAtOnce && listener_.wants_packets() &&
                      wait_for_bytes(count == 0 ? patience : milliseconds(0));
       ++count) {
    errno = 0;  // the library looks at it after what went well, too
    FLEXI_TRY(check(mosquitto_loop_read(client_.get(), 1)));
  }
  return check(mosquitto_loop_misc(client_.get()));
}

Result<void> Connection::write() {
  if (!mosquitto_want_write(client_.get())) return core::ok();
  return check(mosquitto_loop_write(client_.get(), 1));
}

Result<int> Connection::publish(const std::string& topic, const core::Record& record, bool retain) {
  // The library would silently clear the flag.
  if (retain && !retain_available_)
    return core::unavailable(server_.name +
                             ": the server does not retain messages (enable that, or remove ?retain=yes)");
  Properties properties;
  if (server_.version_5) {
    FLEXI_TRY(properties, properties_of(record));
  }
  const auto value = record.value_bytes();
  int number = 0;
  const auto error = mosquitto_publish_v5(client_.get(), &number, topic.c_str(), static_cast<int>(value.size()),
                                          value.data(), 1, retain, properties.get());
  if (error == MOSQ_ERR_OVERSIZE_PACKET || error == MOSQ_ERR_PAYLOAD_SIZE)
    return core::invalid_argument(server_.name + ": " + mosquitto_strerror(error));
  if (error == MOSQ_ERR_MALFORMED_UTF8 && topic != server_.topic)
    return core::invalid_argument(server_.name + ": the topic \"" + topic +
                                  "\" has a character that MQTT does not allow");
  if (error == MOSQ_ERR_QOS_NOT_SUPPORTED)
    return core::unavailable(server_.name + ": the server does not allow QoS 1 (raise its maximum QoS)");
  if (error != MOSQ_ERR_SUCCESS) return core::unavailable(check(error).error().message);
  return number;
}

Result<void> Connection::subscribe() {
  // Of MQTT 5: what is retained comes with a new subscription, not with each connection.
  return check(mosquitto_subscribe_v5(client_.get(), nullptr, server_.topic.c_str(), 1, MQTT_SUB_OPT_SEND_RETAIN_NEW,
                                      nullptr));
}

Result<void> Connection::unsubscribe(const std::string& filter) {
  return check(mosquitto_unsubscribe(client_.get(), nullptr, filter.c_str()));
}

}  // namespace flexi::connectors::mqtt
