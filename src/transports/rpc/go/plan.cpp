// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/plan.hpp"

namespace flexi::transports::rpc::go {

namespace {

constexpr std::string_view kCall = "Call";

struct Method {
  std::string_view service, name;
};

Method split(std::string_view method) {
  const auto dot = method.rfind('.');
  return dot == std::string_view::npos ? Method{} : Method{method.substr(0, dot), method.substr(dot + 1)};
}

/// Who stores a log entry: the logger, or the broker where there is none here.
const Exported* find_logger(const Registry& registry) {
  const auto* logger = registry.find("Logger");
  return logger ? logger : registry.find("Broker");
}

const Exported* find_actions(const Registry& registry, std::string_view service) {
  const auto* found = registry.find(service);
  return found && found->type == ObjectType::actions ? found : nullptr;
}

/// Source: package net/rpc, server.go, readRequestHeader
core::Error unknown_method(const Registry& registry, std::string_view method) {
  const auto [service, name] = split(method);
  std::string words = "rpc: service/method request ill-formed: ";
  if (!service.data()) return core::unimplemented(words.append(method));
  const bool known = split(kLogInfo).service == service ? find_logger(registry) : find_actions(registry, service);
  words = known ? kNoMethod : kNoService;
  return core::unimplemented(words.append(method));
}

constexpr Names kNames{.key = "Id",
                       .peer_id = "Id",
                       .via = "Via",
                       .ack = "Ack",
                       .accepted_at = "AcceptedAtMicros",
                       .message = "the call",
                       .token = "the administrator's token in Token"};

/// By the same rules as a call of Cap'n Proto's, whose metadata has the same meaning.
Claims claims_of(const ActionCall& call) {
  const auto bearer = bearer_of(call.token);
  Claims claims{.names = kNames,
                .bearer = bearer.data() ? bearer : said(call.token),
                .process_key = call.process_key,
                .key = call.id_from_caller ? said(call.id) : std::string_view(),
                .peer_id = said(call.id),
                .via = said(call.via),
                .ack = said(call.ack),
                .accepted_at_micros = call.accepted_at_micros,
                .hops = call.hops,
                .client = call.client};
  if (!call.trace.empty()) claims.trace = core::TraceContext::from_traceparent(call.trace);
  if (call.timeout_ms > 0) claims.timeout = std::chrono::milliseconds(call.timeout_ms);
  return claims;
}

core::Result<Plan> plan_action_call(const Registry& registry, const Exported& actions, const ActionCall& call,
                                    const CallRules& rules) {
  // Who names a way wants the broker to go it.
  const auto* broker = call.via.empty() ? nullptr : registry.find("Broker");
  return plan_action(broker ? *broker : actions, call.action, call.payload, claims_of(call), rules);
}

}  // namespace

Takes takes_of(const Registry& registry, std::string_view method) {
  if (method == kLogInfo) return find_logger(registry) ? Takes::log : Takes::nothing;
  const auto [service, name] = split(method);
  return name == kCall && find_actions(registry, service) ? Takes::action : Takes::nothing;
}

core::Result<Plan> plan_of(const Registry& registry, ClientCall& call, const CallRules& rules) {
  if (call.takes == Takes::nothing) return unknown_method(registry, call.head.method);
  if (!call.problem.empty()) return core::invalid_argument(call.problem);
  if (call.takes == Takes::log)
    return plan_log(*find_logger(registry), std::move(call.log), Claims{.names = kNames}, rules);
  return plan_action_call(registry, *find_actions(registry, split(call.head.method).service), call.action, rules);
}

}  // namespace flexi::transports::rpc::go
