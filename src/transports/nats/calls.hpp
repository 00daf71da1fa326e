// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "core/transport.hpp"
#include "drivers/wire/ingress.hpp"
#include "runtime/net/tls.hpp"
#include "transports/driver_names.hpp"

// Calls between services over core NATS: a question to a subject, whose answer comes to the asker's own. Sources and
// destinations are in nats.hpp.

namespace flexi::transports::nats {

/// What is wrong with "nats://host:4222/flexi.logger"; natss:// is over TLS.
core::Result<void> check_calls_address(std::string_view url);

inline const core::Via kVia = core::Via::add("nats", {{.name = "nats", .port = 4222, .check = check_calls_address},
                                                      {.name = "natss", .port = 4222, .check = check_calls_address}});

struct NatsServerOptions {
  std::string listen{};
  std::int64_t max_payload_bytes = 1 << 20;
  std::int64_t max_calls = 4'096;
  std::chrono::milliseconds default_timeout{10'000};
  std::chrono::milliseconds max_timeout{60'000};

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
};

struct NatsClientOptions {
  std::int64_t max_calls = 4'096;

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const { return runtime::check_fields(*this); }
};

/// Takes calls from `options.listen`, which the server's processes share. A server that is away is asked again: its
/// calls come when it is back.
core::Result<std::unique_ptr<core::Server>> serve(NatsServerOptions options, Ingress ingress);
/// A client of whoever hears the subject; of this process alone where `process` has its key. The caller's deadline is
/// kept whether or not he cancels.
/// @return invalid_argument where the endpoint can't be understood
core::Result<std::unique_ptr<core::Client>> connect(NatsClientOptions options, Process process,
                                                    const std::string& endpoint);

/// What the program has of this transport: its settings, and both of its ends.
struct NatsSettings {
  NatsServerOptions nats{};
  NatsClientOptions nats_client{};

  static core::Via via() { return kVia; }
  inline static const runtime::net::Tls::Protocol kProtocol{};
  std::string& listen() { return nats.listen; }
  const std::string& listen() const { return nats.listen; }
  void describe(runtime::OptionVisitor& v) {
    v.group("nats", "Calls received over NATS", nats);
    v.group("nats_client", "Calls to other services over NATS", nats_client);
  }
  runtime::Problems validate() const { return check_ends("nats", nats, nats_client); }
  core::Result<std::unique_ptr<core::Server>> serve(const Ingress& ingress,
                                                    const std::shared_ptr<const runtime::net::Tls>&) const {
    return nats::serve(nats, ingress);
  }
  core::Result<std::unique_ptr<core::Client>> connect(Process process, const std::string& endpoint,
                                                      const runtime::net::Trust&) const {
    // The own endpoint is shown without its login.
    return nats::connect(nats_client, process, process.process_key.empty() ? endpoint : nats.listen);
  }
};

}  // namespace flexi::transports::nats
