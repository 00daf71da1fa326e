// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::connectors::mqtt {

/// Options of both ends.
struct CommonOptions {
  std::string version = "5";
  std::string client_id;
  drivers::EndpointTls tls{};

  void describe(runtime::OptionVisitor& v) {
    v.field("version", version, "The protocol version; 3.1.1 has neither headers nor content types",
            {.one_of = "5, 3.1.1"});
    v.field("client_id", client_id, "The MQTT client identifier; no other client of the server may have it");
    tls.describe(v);
  }
};

/// Where a topic is, and how to get in.
struct Server {
  std::string name;   ///< Endpoint::name
  std::string topic;  ///< of a source a filter
  std::vector<std::string> hosts;
  std::string user, password, client_id;
  bool version_5 = true, secure = false;
  runtime::net::TlsFiles tls{};
};

/// @return invalid_argument that says what is wrong with the address, or unimplemented where the library is not
/// installed
core::Result<Server> server_of(const drivers::Endpoint& endpoint, const CommonOptions& options);

}  // namespace flexi::connectors::mqtt
