// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "core/handler.hpp"
#include "runtime/async/shards.hpp"
#include "runtime/config/options.hpp"
#include "runtime/net/address_health.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"
#include "runtime/telemetry/readiness.hpp"

namespace flexi::drivers::wire {

/// What belongs to the process, not to one server or client.
/// Lifetime: all outlive every server, client and transport made with them
struct Process {
  runtime::Metrics& metrics;
  runtime::Readiness& readiness;
  runtime::LogSink& log;
  runtime::Shards& shards;
  std::string admin_token{};             ///< empty: administration from loopback only
  runtime::net::Peers* peers = nullptr;  ///< told of the peers that clients call
  /// A secret of this process, shared by its servers and by its clients of itself. Where a broker is served, strangers
  /// reach the services, too: only who shows it, or the administrator's token, says when a message was accepted and
  /// where it has been.
  std::string process_key{};
  bool token_always = false;  ///< administration wants the token on this machine, too
};

/// What is wrong with the settings of a transport's two ends, `name` and `name`_client; of a server that does not
/// listen, nothing is.
runtime::Problems check_ends(const std::string& name, const auto& server, const auto& client) {
  runtime::Problems problems;
  if (!server.listen.empty()) runtime::append_problems(problems, name, server.validate());
  runtime::append_problems(problems, name + "_client", client.validate());
  return problems;
}

/// What a server of any transport serves. Administration goes to the broker where there is one, else to the services.
struct Ingress {
  Process process;
  core::Handler* broker = nullptr;    ///< takes any action; null: there is none here
  core::Handler* services = nullptr;  ///< take the actions that they own; null: there are none here
  /// Both handlers ask whose token CallContext::bearer is before they administer: then a login's token may be tried
  /// there.
  bool login_tokens = false;
  std::span<const std::string> added{};  ///< what `services` own beyond the contract's actions; outlives every server
  bool production = false;               ///< no request is answered without the handlers, which check its caller
};

}  // namespace flexi::drivers::wire
