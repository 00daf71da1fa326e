// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"
#include "runtime/net/tls.hpp"

namespace flexi::connectors::redis {

/// Options of both ends.
struct CommonOptions {
  std::string field = "data";
  std::int64_t database = 0;
  drivers::EndpointTls tls{};

  void describe(runtime::OptionVisitor& v) {
    v.field("field", field, "The field of an entry that has the message itself", {.never_empty = true});
    v.field("database", database, "The number of the database", {.least = 0, .most = 1'000'000});
    tls.describe(v);
  }
};

/// Where a stream is, and how to get in.
struct Server {
  std::string name;                ///< Endpoint::name
  std::string stream;              ///< empty: each record has its own
  std::vector<std::string> hosts;  ///< with ports; any may be the one that takes writes
  std::string user, password;
  std::int64_t database = 0;
  std::shared_ptr<const runtime::net::Tls> tls{};  ///< null: plain text
};

/// @param options as the endpoint's have been read
/// @return invalid_argument that says what is wrong with the address
core::Result<Server> server_of(const drivers::Endpoint& endpoint, const CommonOptions& options);

}  // namespace flexi::connectors::redis
