// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/server.hpp"

#include "connectors/mqtt/libmosquitto.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::mqtt {

namespace {

constexpr std::uint16_t kPort = 1883, kTlsPort = 8883;

}  // namespace

core::Result<Server> server_of(const drivers::Endpoint& endpoint, const CommonOptions& options) {
  if (endpoint.path.empty()) return endpoint.wrong("names no topic: write mqtt://localhost:1883/sensors/kitchen");
  const bool secure = endpoint.scheme == "mqtts";
  if (const auto problem = options.tls.problem(secure); !problem.empty()) return endpoint.wrong(problem);
  Server server{.name = endpoint.name,
                .topic = endpoint.path,
                .hosts = endpoint.hosts_or("localhost", secure ? kTlsPort : kPort),
                .user = endpoint.user,
                .password = endpoint.password,
                .client_id = options.client_id,
                .version_5 = options.version == "5",
                .secure = secure,
                .tls = options.tls.files};
  for (auto& host : server.hosts)
    if (auto authority = runtime::net::parse_authority(host, kPort); !authority) return endpoint.wrong(authority.error().message);
  if (!libmosquitto.is_there()) return core::unimplemented(endpoint.name + " requires the mosquitto library: install libmosquitto1");
  return server;
}

}  // namespace flexi::connectors::mqtt
