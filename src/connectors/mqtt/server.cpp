// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/server.hpp"

#include "connectors/mqtt/libmosquitto.hpp"
#include "connectors/mqtt/mqtt.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::mqtt {

core::Result<Server> server_of(const drivers::Endpoint& endpoint, const CommonOptions& options) {
  if (endpoint.path.empty()) return endpoint.wrong("names no topic: write mqtt://localhost:1883/sensors/kitchen");
  const bool secure = endpoint.scheme == "mqtts";
  if (const auto problem = options.tls.problem(secure); !problem.empty()) return endpoint.wrong(problem);
  Server server{.name = endpoint.name,
                .topic = endpoint.path,
                .hosts = endpoint.hosts_or("localhost", kConnector.default_port(endpoint)),
                .user = endpoint.user,
                .password = endpoint.password,
                .client_id = options.client_id,
                .version_5 = options.version == "5",
                .secure = secure,
                .tls = options.tls.files};
  for (auto& host : server.hosts)
    if (auto authority = runtime::net::parse_authority(host, kConnector.default_port(endpoint)); !authority)
      return endpoint.wrong(authority.error().message);
  if (!libmosquitto.is_there())
    return core::unimplemented(endpoint.name + " requires the mosquitto library: install libmosquitto1");
  return server;
}

}  // namespace flexi::connectors::mqtt
