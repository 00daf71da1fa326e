// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <cstdint>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "runtime/config/options.hpp"

namespace flexi::drivers::amqp {

struct AmqpOptions {
  std::string url{};
  std::string tls_ca_file{};
  std::string tls_certificate_file{};
  std::string tls_key_file{};
  bool tls_verify = true;
  std::string prefix{};
  std::int64_t prefetch = 200;
  std::int64_t concurrency = 64;
  std::int64_t confirm_window = 1'000;
  std::int64_t max_waiting = 20'000;
  std::int64_t max_waiting_bytes = 64 << 20;
  std::int64_t max_body_bytes = 4 << 20;
  std::int64_t max_waiters = 10'000;
  std::int64_t max_transient = 10'000;
  std::int64_t retry_steps = 4;
  std::chrono::milliseconds retry_delay{1'000};
  double retry_factor = 5;
  std::int64_t max_attempts = 8;
  std::int64_t delivery_limit = 20;
  std::chrono::milliseconds attempt_timeout{30'000};
  std::chrono::milliseconds max_wait{300'000};
  std::chrono::milliseconds request_timeout{10'000};
  std::chrono::milliseconds max_request_timeout{60'000};
  std::chrono::milliseconds heartbeat{10'000};
  std::chrono::milliseconds connect_timeout{2'000};
  std::chrono::milliseconds handshake_timeout{5'000};
  std::chrono::milliseconds answer_timeout{30'000};
  std::chrono::milliseconds reconnect_delay{100};
  std::chrono::milliseconds max_reconnect_delay{5'000};
  std::chrono::milliseconds reconnect_patience{1'000};
  std::chrono::milliseconds listener_patience{1'000};
  std::chrono::milliseconds recheck{10'000};
  std::int64_t browse_messages = 10'000;
  std::int64_t browse_bytes = 64 << 20;
  // Filled by the composition and by tests, no settings:
  std::chrono::milliseconds aside_pause{500};  ///< before a failed message that could not be put aside is put aside again; grows
  std::vector<std::string> actions{};      ///< actions of the user's own, each with its queue
  /// How an action's messages are tried again, where that is not as for all; 0: it is.
  struct Retries {
    std::int64_t attempts = 0;
    std::chrono::milliseconds first{0}, longest{0};
  };
  std::map<std::string, Retries, std::less<>> retries{};  ///< by action
  std::vector<std::string> ordered{};  ///< the labels in `actions` whose destination is a connector that stores in order
  std::vector<std::string> consumed_elsewhere{};  ///< those of them whose queue a consumer of the user's own takes: no listener does

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
  /// The pause before attempt `failures + 1`: the delay of its retry queue.
  std::chrono::milliseconds delay_of_step(std::int64_t step) const;
  /// Those of an action's retry queues, each longer than the one before.
  std::vector<std::chrono::milliseconds> delays_of(std::string_view action) const;
  std::int64_t max_attempts_of(std::string_view action) const;
};

/// Where RabbitMQ is and how to sign in.
struct Endpoint {
  std::string host;
  std::uint16_t port = 5672;
  bool tls = false;
  std::string user, password, vhost = "/";
  bool has_login = false;  ///< the URL named user and password

  /// "host:port": what messages and logs say.
  std::string authority() const;
  /// The URL without user and password.
  std::string str() const;
};

/// @return invalid_argument that says what would be right, without repeating the password
core::Result<Endpoint> parse_url(std::string_view url);

}  // namespace flexi::drivers::amqp
