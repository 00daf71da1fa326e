// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "connectors/mqtt/properties.hpp"
#include "connectors/mqtt/server.hpp"

namespace flexi::connectors::mqtt {

/// What a reason code of the server's means.
core::Error refusal(const std::string& name, int reason);

/// What comes over a connection, on the thread that reads.
class Listener {
 public:
  virtual ~Listener() = default;
  virtual void on_connected(bool /*session_present*/) {}
  virtual void on_subscribed(int /*granted_qos*/) {}
  virtual void on_message(const mosquitto_message& /*message*/, const mosquitto_property* /*properties*/) {}
  /// False: read() returns before the next packet, whose acknowledgement would otherwise be queued.
  virtual bool wants_packets() const { return true; }
  /// The server has accepted or refused a published message.
  virtual void on_published(int /*packet_id*/, int /*reason*/) {}
};

/// One connection, which is not made again. The library queues the acknowledgement of a message before it hands the
/// message over, and sends what it has queued with write() alone: nothing is acknowledged before that is called.
/// Lifetime/threads: one thread, which it blocks
class Connection {
 public:
  static constexpr int kMaxInFlight = 1'000;  ///< unacknowledged messages in each direction
  using Clock = std::chrono::steady_clock;

  /// @param keep  how long the server keeps the session, and messages for it, when we are away; 0: there is none
  /// @return unavailable with each host and why, permission_denied where the login is refused
  static core::Result<std::unique_ptr<Connection>> open(const Server& server, std::chrono::seconds keep,
                                                        Listener& listener, Clock::time_point until);
  ~Connection();
  /// Connects without a client id, so that a running source keeps its session.
  static core::Result<std::string> probe(Server server);

  /// Queues a message.
  /// @return its packet id; invalid_argument if this record can never be sent
  core::Result<int> publish(const std::string& topic, const core::Record& record, bool retain);
  core::Result<void> subscribe();
  core::Result<void> unsubscribe(const std::string& filter);

  /// Waits until something comes, and hands over what is there.
  /// @return unavailable where the connection has ended
  core::Result<void> read(std::chrono::milliseconds patience);
  /// Sends what is queued, as far as the server takes it at the moment.
  core::Result<void> write();

 private:
  struct Destroy {
    void operator()(mosquitto* client) const { mosquitto_destroy(client); }
  };
  Connection(const Server& server, Listener& listener) : server_(server), listener_(listener) {}
  core::Result<void> begin(const std::string& host, std::chrono::seconds keep, Clock::time_point until);
  core::Result<void> use_tls();
  void set_callbacks();
  core::Result<void> check(int error);
  bool wait_for_bytes(std::chrono::milliseconds patience) const;
  static Connection& of(void* self) { return *static_cast<Connection*>(self); }

  const Server& server_;
  Listener& listener_;
  std::unique_ptr<mosquitto, Destroy> client_;
  bool connected_ = false;
  std::uint8_t retain_available_ = 1;
  std::optional<core::Error> refused_{};  ///< what the server said against us
  std::string complaint_{};               ///< the library's, of TLS
};

}  // namespace flexi::connectors::mqtt
