// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "drivers/nats/libnats.hpp"
#include "drivers/nats/server.hpp"

namespace flexi::drivers::nats {

/// A libnats connection for calls. It does not reconnect.
class Connection {
 public:
  /// @return unavailable, or permission_denied where the login is refused
  static core::Result<Connection> open(const Server& server);

  natsConnection* client() const { return client_.get(); }

  /// Sends what waits to be sent, and waits until the server has read it.
  /// @return permission_denied where it did not like that
  core::Result<void> flush(std::chrono::milliseconds patience) const;
  /// What to tell of a call that failed, just now and on this thread.
  core::Error error_of(natsStatus status) const;

 private:
  explicit Connection(const Server& server) : server_(&server) {}

  const Server* server_;
  Client client_;
};

}  // namespace flexi::drivers::nats
