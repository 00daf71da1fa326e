// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::drivers::nats {

struct LoginOptions : EndpointTls {
  std::string credentials_file;

  void describe(runtime::OptionVisitor& v) {
    EndpointTls::describe(v);
    v.field("credentials_file", credentials_file, "File with the user's token and key, as nsc writes it");
  }
};

/// Options of sources and destinations.
struct CommonOptions : LoginOptions {
  std::string stream;

  void describe(runtime::OptionVisitor& v) {
    LoginOptions::describe(v);
    v.field("stream", stream, "The JetStream stream that has the subject; none: core NATS; empty: ask the server");
  }
  bool is_core() const { return stream == "none"; }
};

/// A validated address.
struct Server {
  enum class Subject { one, pattern };

  std::string name;                ///< Endpoint::name
  std::vector<std::string> hosts;  ///< with ports
  std::string user, password;      ///< a user without a password is a token
  bool secure = false;
  std::string subject;
  CommonOptions options;

  /// @param subject whether it may have wildcards
  static core::Result<Server> of(const Endpoint& endpoint, CommonOptions options, Subject subject);
};

/// Whether it can name a stream, a consumer or a queue group, or is empty.
bool is_valid_name(std::string_view name);

}  // namespace flexi::drivers::nats
