// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"
#include "drivers/nats/libnats.hpp"

namespace flexi::drivers::nats {

/// How a server is met.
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
    v.field("stream", stream, "The JetStream stream that has the subject; none: core NATS; empty: the server says it");
  }
  bool is_core() const { return stream == "none"; }
};

/// An address, checked.
struct Server {
  enum class Subject { one, pattern };

  std::string name;  ///< Endpoint::name
  std::vector<std::string> urls;
  std::string user, password;  ///< a user without a password is a token
  bool secure = false;
  std::string subject;
  CommonOptions options;

  /// @param subject whether it may have wildcards
  static core::Result<Server> of(const Endpoint& endpoint, CommonOptions options, Subject subject);
};

/// One connection, which breaks for good: who uses it makes another.
class Connection {
 public:
  /// @return unavailable, or permission_denied where the login is refused
  static core::Result<Connection> open(const Server& server);

  natsConnection* client() const { return client_.get(); }
  jsCtx* jetstream() const { return jetstream_.get(); }

  /// Which stream has the subject. Who was told one once is never told that there is none: messages would be lost.
  /// @param known what it answered before
  /// @return empty: it is core NATS; not_found: the stream is gone
  core::Result<std::string> find_stream(const std::string& known) const;
  /// What people are told of the subject.
  static core::Result<std::string> look(const Server& server);
  /// @return not_found where there is no such stream
  core::Result<StreamInfo> info_of(const std::string& stream) const;
  /// Where a message of a stream stands in it.
  core::Result<MessageData> data_of(natsMsg& message) const;
  /// Sends what waits to be sent, and waits until the server has read it.
  /// @return permission_denied where it did not like that
  core::Result<void> flush(std::chrono::milliseconds patience) const;
  /// What to tell of a call that failed, just now and on this thread.
  core::Error error_of(natsStatus status) const;

 private:
  Connection(const Server& server, Client client, JetStream jetstream) : server_(&server), client_(std::move(client)), jetstream_(std::move(jetstream)) {}

  const Server* server_;
  Client client_;
  JetStream jetstream_;  ///< goes before the client
};

}  // namespace flexi::drivers::nats
