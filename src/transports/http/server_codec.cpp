// SPDX-License-Identifier: Apache-2.0
#include "transports/http/server_codec.hpp"

#include <algorithm>
#include <boost/beast/core/string.hpp>
#include <charconv>

#include "core/account_actions.hpp"
#include "core/mailbox_actions.hpp"
#include "drivers/wire/json_codec.hpp"
#include "drivers/wire/service_answer.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/query.hpp"
#include "transports/driver_names.hpp"

namespace flexi::transports::http {

namespace {

bool waits_for_mail(std::string_view action, std::string_view query) {
  if (action != core::actions::kMailsList && action != core::actions::kMailsSearch) return false;
  while (const auto parameter = runtime::take_parameter(query))
    if (parameter->name == "wait") return true;
  return false;
}

bool is_well_known(std::string_view action) {
  return action == core::actions::kAccountJwks || action == core::actions::kAccountDiscovery;
}

bool is_between_ours(Target target) { return target == Target::contract || target == Target::action; }

Claims claims_of(const Head& head, Target target) {
  return {.names = kNames,
          .door = is_between_ours(target) ? Door::services : Door::broker,
          .bearer = bearer_of(head.authorization),
          .process_key = head.process_key,
          .key = head.idempotency_key,
          .peer_id = head.flexi_id,
          .via = head.via,
          .ack = head.ack,
          .accepted_at = head.accepted_at,
          .deliver_at = head.deliver_at,
          .hops = head.hops,
          .client = head.client,
          .trace =
              head.traceparent.empty() ? core::TraceContext() : core::TraceContext::from_traceparent(head.traceparent)};
}

core::Result<std::optional<std::chrono::milliseconds>> read_timeout(std::string_view text) {
  if (!text.data()) return std::optional<std::chrono::milliseconds>();
  std::int64_t ms = 0;
  const auto* last = text.data() + text.size();
  const auto [end, ec] = std::from_chars(text.data(), last, ms);
  if (text.empty() || end != last || ec == std::errc::invalid_argument || text.front() == '-')
    return core::invalid_argument("X-Flexi-Timeout-Ms must be a number of milliseconds, 0 or more");
  return std::optional(std::chrono::milliseconds(ec == std::errc::result_out_of_range ? INT64_MAX : ms));
}

}  // namespace

bool is_json_type(std::string_view type) {
  if (type.empty()) return true;
  type = type.substr(0, std::min(type.find(';'), type.size()));
  while (!type.empty() && (type.back() == ' ' || type.back() == '\t')) type.remove_suffix(1);
  return boost::beast::iequals(type, kJsonType);
}

ServerCodec::ServerCodec(const HttpServerOptions& options, const Ingress& ingress, const Site& site,
                         std::string own_host)
    : log_(ingress.process.log), log_grpc_(site.log_grpc), diagnostics_(site.diagnostics),
      house_(house_of(ingress, core::Via::http, options.default_timeout, options.max_timeout)),
      rules_{std::move(own_host), options.allowed_origins} {
  for (auto& proxy : options.trusted_proxies)
    if (auto network = Network::parse(proxy)) trusted_proxies_.push_back(*network);
}

core::Result<void> ServerCodec::check_administrator(const Asker& asker) const {
  FLEXI_TRY(const auto from, judge(rules_, house_, asker));
  return drivers::wire::check_administrator({.names = kNames, .from = from, .bearer = bearer_of(asker.authorization)},
                                            house_);
}

std::string ServerCodec::id_of_refused(const Head& head, Target target) const {
  return drivers::wire::id_of_refused(claims_of(head, target), house_);
}

core::Result<void> ServerCodec::read(Plan& plan, const Head& head, const RouteMatch& match, std::string_view body,
                                     const Asker& asker) const {
  auto& request = plan.request;
  OwnWords own;
  if (plan.target == Target::handle || plan.target == Target::log_grpc) {
    FLEXI_TRY(auto read, plan.target == Target::handle ? read_handle_body(body) : read_log_body(body));
    request = std::move(read.request);
    own = {std::move(read.id), read.has_via};
    plan.ignored = std::move(read.ignored);
    // A page of another site may send any other type without asking first.
    if (core::is_administrative(request.action) && !is_json_type(head.content_type))
      return core::invalid_argument("Content-Type must be application/json for " + request.action);
  } else if (plan.target == Target::contract) {
    request.action = match.route->action;
    FLEXI_TRY(request.payload, payload_from_json(request.action, body, &plan.ignored));
  } else if (plan.target == Target::action) {
    auto action = percent_decode(match.value, false);
    if (!action) return core::invalid_argument("the path's action must be valid UTF-8 with valid %XX escapes");
    request.action = std::move(*action);
    FLEXI_TRY(request.payload, payload_from_json(request.action, body, &plan.ignored));
  } else if (plan.target != Target::hit) {
    request.action = match.route->action;
    FLEXI_TRY(read_parameters(plan, head, match, body));
  }
  return admit_call(plan, head, asker, own);
}

void ServerCodec::diagnose_proxy(const Asker& asker) const {
  const auto has_peer = [&asker](const Network& network) { return network.contains(asker.peer); };
  // Anyone on the internet can send the header, and must not be suggested as a proxy.
  if (std::ranges::any_of(trusted_proxies_, has_peer) || is_public(asker.peer)) return;
  diagnostics_.report("proxy-not-listed"_code,
                      "requests come through " + client_address({}, asker.peer, {}) +
                          ", so all of its users share one address's limits on sign-ups, resets and failed logins",
                      "if it is your proxy, list it in http.trusted_proxies");
}

core::Result<void> ServerCodec::admit_call(Plan& plan, const Head& head, const Asker& asker,
                                           const OwnWords& own) const {
  auto& request = plan.request;
  auto claims = claims_of(head, plan.target);
  claims.action = request.action;
  std::string address;
  if (core::needs_client_address(request.action)) {
    claims.address = address = client_address(trusted_proxies_, asker.peer, head.forwarded_for);
    if (!head.forwarded_for.empty()) diagnose_proxy(asker);
  }
  if (core::is_administrative(request.action)) {
    FLEXI_TRY(claims.from, judge(rules_, house_, asker));
  } else {
    claims.from = judge_call(rules_, asker);
  }
  const bool log_grpc = plan.target == Target::log_grpc;
  if (own.id) claims.own_key = *own.id;
  if (own.has_via) claims.own_via = request.via;
  else if (log_grpc && !head.via.data()) claims.own_via = log_grpc_;
  claims.own_ack = request.ack;
  FLEXI_TRY(claims.timeout, read_timeout(head.timeout_ms));
  if (!claims.timeout && waits_for_mail(request.action, head.query)) claims.timeout = house_.max_timeout;
  FLEXI_TRY(auto admitted, admit(claims, house_));
  plan.own_call = admitted.own_call;
  std::move(admitted).complete(request, plan.context);
  // The contract's call by name is answered once the entry is stored, whichever way there is.
  if (log_grpc && !request.ack && request.via == core::Via::automatic) request.ack = core::Ack::stored;
  plan.id = request.id;
  plan.action = request.action;
  // Only what can be told apart from a retry may overtake its neighbour on the same connection.
  plan.parallel = is_between_ours(plan.target) && head.flexi_id.data() && request.action == core::actions::kLog;
  return core::ok();
}

core::Result<void> ServerCodec::read_parameters(Plan& plan, const Head& head, const RouteMatch& match,
                                                std::string_view body) const {
  runtime::JsonWriter json;
  json.begin_object();
  auto query = head.query;
  while (const auto parameter = runtime::take_parameter(query)) {
    auto name = percent_decode(parameter->name, true);
    auto value = percent_decode(parameter->value, true);
    if (!name || !value) return core::invalid_argument("query parameters must be valid UTF-8 with valid %XX escapes");
    // Proxies write it to their logs.
    if (*name == "password" || *name == "current_password")
      return core::invalid_argument("password must be sent in the body, not in the URL");
    if (*name == "token" && plan.target == Target::account)
      return core::invalid_argument("the token must be sent in the Authorization header, not in the URL");
    if (*name == "text" && plan.request.action == core::actions::kMailsList)
      plan.request.action = core::actions::kMailsSearch;
    if (*name == "refresh_token" || *name == "login_token" || *name == "otp" || *name == "totp_secret")
      return core::invalid_argument(*name + " must be sent in the body, not in the URL");
    json.field(*name, *value);
  }
  const auto object = runtime::trimmed(body);
  if (!object.empty()) {
    FLEXI_TRY(runtime::JsonObject::parse(object));
    const auto inner = runtime::trimmed(object.substr(1, object.size() - 2));
    if (!inner.empty()) json.raw(inner);
  }
  // Last, for the last of two equal names counts: the path's id can't be overridden.
  if (!match.parameter.empty()) {
    auto value = percent_decode(match.value, false);
    if (!value) return core::invalid_argument("the path must be valid UTF-8 with valid %XX escapes");
    json.field(match.parameter, *value);
  }
  plan.is_bare = !match.route->format.empty();
  if (plan.is_bare) json.field("format", match.route->format);
  plan.request.payload = core::Json{json.end_object().take()};
  return core::ok();
}

Answer ServerCodec::answer(const Plan& plan, const core::Result<core::Reply>& result) const {
  Answer answer;
  if (!result) {
    auto& error = result.error();
    const bool contract = plan.target == Target::handle || plan.target == Target::log_grpc;
    log_failure(log_, {plan.action, plan.id.str(), plan.context.trace, plan.own_call}, error);
    answer =
        error_answer(error, contract && error.kind == core::ErrorKind::unimplemented ? 400 : status_of(error.kind));
    if (!error.way.empty()) answer.header("X-Flexi-Way", error.way);
  } else {
    auto& reply = result.value();
    const bool accepted = is_contract_call(plan.target) && plan.target != Target::action && plan.target != Target::hit;
    answer.status = accepted ? 202 : 200;
    if (!reply.way.empty()) answer.header("X-Flexi-Way", reply.way);
    if (reply.duplicate) answer.header("X-Flexi-Duplicate", "true");
    if (!reply.remarks.empty()) answer.header("X-Flexi-Remarks", reply.remarks);
    if (!reply.token.empty()) {
      answer.header("X-Flexi-Token", reply.token);
      answer.header("Cache-Control", "no-store");
    }
    if (plan.action == core::actions::kKeysCreate) answer.header("Cache-Control", "no-store");
    if (reply.events) {
      answer.streams = true;
      answer.content_type = "text/event-stream";
      answer.header("Cache-Control", "no-cache");
      answer.header("X-Accel-Buffering", "no");  // nginx would keep events until it has some kilobytes
    } else if (plan.is_bare) {
      answer.body = reply.data;
    } else if (plan.target == Target::account && is_well_known(plan.action)) {
      answer.body = reply.data;  // JWT libraries expect no envelope
      answer.header("Cache-Control", "max-age=300");
    } else {
      // Over RPC the remote method's own text would be the answer; this call's is always the same.
      const bool logged = plan.target == Target::log_grpc && !reply.way.starts_with("amqp");
      if (logged) append_envelope(answer.body, false, "logged", reply.data, reply.next);
      else append_reply(answer.body, reply);
    }
  }
  if (is_contract_call(plan.target)) answer.header("X-Flexi-Id", response_id(result, plan.id.str()));
  if (!plan.ignored.empty()) answer.header("X-Flexi-Ignored", plan.ignored);
  answer.headers += plan.cors;
  return answer;
}

}  // namespace flexi::transports::http
