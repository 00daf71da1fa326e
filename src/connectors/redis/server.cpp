// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/server.hpp"

#include "connectors/redis/redis.hpp"
#include "runtime/net/address.hpp"

namespace flexi::connectors::redis {

core::Result<Server> server_of(const drivers::Endpoint& endpoint, const CommonOptions& options) {
  if (endpoint.path.empty()) return endpoint.wrong("names no stream: write redis://localhost:6379/orders");
  if (options.field == "key" || options.field == "type")
    return endpoint.wrong("option field can't be " + options.field + ", which is reserved");
  const bool secure = endpoint.scheme == "rediss";
  if (const auto problem = options.tls.problem(secure); !problem.empty()) return endpoint.wrong(problem);
  Server server{.name = endpoint.name,
                .stream = endpoint.path,
                .hosts = endpoint.hosts_or("localhost", kConnector.default_port(endpoint)),
                .user = endpoint.user,
                .password = endpoint.password,
                .database = options.database};
  for (auto& host : server.hosts)
    if (auto authority = runtime::net::parse_authority(host, kConnector.default_port(endpoint)); !authority)
      return endpoint.wrong(authority.error().message);
  if (secure) {
    FLEXI_TRY(server.tls,
              runtime::net::Tls::make(runtime::net::Tls::End::client, options.tls.files, {}, runtime::LogSink::none()));
  }
  return server;
}

}  // namespace flexi::connectors::redis
