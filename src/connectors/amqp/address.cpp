// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/address.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "connectors/amqp/amqp.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::amqp {

core::Result<Address> Address::parse(const drivers::Endpoint& endpoint,
                                     const std::function<void(runtime::OptionVisitor&, Address&)>& describe) {
  Address address{.name = endpoint.name};
  const bool secure = endpoint.scheme == "amqps";
  drivers::EndpointTls tls;
  // These tune other clients' connections. Source: RabbitMQ, "URI Query Parameters"
  static constexpr std::string_view kIgnored[] = {"heartbeat", "connection_timeout", "channel_max", "frame_max"};
  auto own = endpoint;
  std::erase_if(own.options, [](const auto& option) { return std::ranges::count(kIgnored, option.first) > 0; });
  FLEXI_TRY(own.read_options([&](runtime::OptionVisitor& v) {
    describe(v, address);
    tls.describe(v);
  }));
  if (const auto problem = tls.problem(secure); !problem.empty()) return endpoint.wrong(problem);
  for (const auto* text : {&address.queue, &address.exchange, &address.key})
    if (text->size() > 255) return endpoint.wrong("queue, exchange and key must have at most 255 bytes");

  auto& connection = address.connection;
  connection.tls_certificate_file = tls.files.certificate_file;
  connection.tls_key_file = tls.files.key_file;
  connection.tls_ca_file = tls.files.ca_file;
  connection.tls_verify = tls.files.verify;
  connection.max_body_bytes = 64 << 20;
  connection.connect_timeout = std::chrono::seconds(1);
  connection.handshake_timeout = std::chrono::seconds(3);
  for (const auto& host : endpoint.hosts_or("localhost", kConnector.default_port(endpoint))) {
    const auto authority = runtime::net::parse_authority(host, 0);
    if (!authority) return endpoint.wrong(authority.error().message);
    drivers::amqp::Endpoint server{.host = authority.value().host,
                                   .port = authority.value().port,
                                   .tls = secure,
                                   .user = "guest",
                                   .password = "guest"};
    if (!endpoint.user.empty()) {
      server.user = endpoint.user;
      server.password = endpoint.password;
    }
    if (!endpoint.path.empty()) server.vhost = endpoint.path;
    address.servers.push_back(std::move(server));
  }
  return address;
}

core::Error Address::missing() const {
  const auto what = queue.empty() ? "exchange \"" + exchange : "queue \"" + queue;
  return core::not_found(name + ": there is no " + what + "\" in the virtual host \"" + servers.front().vhost +
                         "\": declare it as durable");
}

}  // namespace flexi::connectors::amqp
