// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "core/request.hpp"
#include "runtime/policies/circuit.hpp"
#include "runtime/policies/concurrency_limit.hpp"
#include "runtime/policies/rate_limit.hpp"
#include "runtime/policies/retry.hpp"

namespace flexi::services::broker {

/// How one action, or all custom ones, may go. Transports are named as in `via`.
struct RouteOptions {
  enum class Kind {
    authentication,  ///< always stored, always idempotent
    log,             ///< always idempotent
    effect,          ///< mail and custom actions: idempotent only where declared
  };
  Kind kind = Kind::effect;
  std::string ack = "stored";
  std::vector<std::string> accepted_order{"amqp", "inproc", "http", "grpc", "rpc"};
  std::vector<std::string> stored_order{"inproc", "http", "grpc", "rpc", "amqp"};
  std::vector<std::string> forbidden{};
  bool idempotent = false;

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const;
  bool may_repeat() const { return kind != Kind::effect || idempotent; }
};

/// The setting `callers` of an action.
void describe_callers(runtime::OptionVisitor& v, std::vector<std::string>& callers);
void describe_delay_quota(runtime::OptionVisitor& v, std::int64_t& max_delayed_per_user);

struct BuiltInOptions : RouteOptions {
  std::vector<std::string> callers{};
  std::int64_t max_delayed_per_user = 0;  ///< of mail only
  void describe(runtime::OptionVisitor& v);
};

struct BrokerOptions {
  BuiltInOptions auth{{.kind = RouteOptions::Kind::authentication}};
  BuiltInOptions log{{.kind = RouteOptions::Kind::log, .ack = "accepted"}};
  BuiltInOptions mail{};
  RouteOptions custom{};  ///< for custom actions that bring no options of their own
  std::chrono::milliseconds attempt_timeout{0};
  std::int64_t max_payload_bytes = 1 << 20;
  std::chrono::milliseconds keep_answers = std::chrono::hours(24);
  std::int64_t max_kept_answer_bytes = 32 << 20;
  runtime::policies::RateLimitOptions rate_limit{};
  runtime::policies::ConcurrencyLimitOptions concurrency{};
  runtime::policies::RetryOptions retry{};
  runtime::policies::CircuitOptions circuit{};

  void describe(runtime::OptionVisitor& v);
  runtime::Problems validate() const;
};

/// Names of transports as values; names that are none are left out (validate() has reported them).
std::vector<core::Via> vias_of(const std::vector<std::string>& names);

}  // namespace flexi::services::broker
