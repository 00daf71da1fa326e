// SPDX-License-Identifier: Apache-2.0
#include "transports/http/dispatcher.hpp"

#include "drivers/wire/body_text.hpp"
#include "drivers/wire/cell_hop.hpp"
#include "drivers/wire/json_codec.hpp"
#include "runtime/telemetry/process_metrics.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_fault.hpp"
#include "transports/driver_names.hpp"
#include "transports/http/hooks.hpp"

namespace flexi::transports::http {

namespace {

/// The contract's own calls take JSON whatever it is said to be: a browser's fetch says text/plain, curl -d a form.
bool takes_any_type(Target target) { return is_contract_call(target) && target != Target::action; }

bool is_probe(Target target) { return target >= Target::ping; }

/// MailHog's clients know only Basic authentication, so its routes take a key or token as the password.
/// @return empty for any other request
std::string mailhog_authorization(const Head& head) {
  constexpr std::string_view kBasic = "Basic ";
  if (!head.authorization.starts_with(kBasic) || !head.path.starts_with("/api/v")) return {};
  const auto login = runtime::base64_decode(head.authorization.substr(kBasic.size())).value_or("");
  const auto colon = login.find(':');
  return colon == login.npos ? "" : "Bearer " + login.substr(colon + 1);
}

constexpr std::chrono::seconds kHookPatience{10};  ///< for our queue; most senders wait no longer

/// The one call that takes any JSON value, and none.
Answer answer_hit(std::string_view body) {
  if (!body.empty() && !runtime::is_json(body))
    return refusal(400, runtime::with_json_fault("the body must be empty, or one valid JSON value with nothing after it", body));
  Answer answer;
  append_envelope(answer.body, false, "Hit the broker", {}, {});
  return answer;
}

/// Whether the access policy may refuse this caller of `POST /`.
bool guards_hit(const Ingress& ingress, const AdminRules& rules, const Asker& asker) {
  return ingress.production || (ingress.process.token_always && judge_call(rules, asker) == From::elsewhere);
}

/// Source: RFC 9110 section 5.3
std::optional<std::string> joined_header(const Head& head, std::string_view name) {
  std::optional<std::string> joined;
  for (auto [line, end] = head.fields->equal_range({name.data(), name.size()}); line != end; ++line)
    (joined ? joined->append(", ") : joined.emplace()).append(line->value().data(), line->value().size());
  return joined;
}

constexpr std::string_view kHooksPath = "/hooks/";

ReceivedRequest received_request(const Head& head, std::string_view action) {
  ReceivedRequest request{.method = std::string(head.method_token),
                          .path = std::string(head.path.substr(kHooksPath.size() + action.size())),
                          .query = std::string(head.query)};
  for (const auto& field : *head.fields) request.headers.emplace_back(field.name_string(), field.value());
  return request;
}

}  // namespace

Dispatcher::Dispatcher(const HttpServerOptions& options, Ingress ingress, Site site, std::string own_host)
    : ingress_(std::move(ingress)), max_body_bytes_(static_cast<std::size_t>(options.max_body_bytes)),
      codec_(options, ingress_, site, std::move(own_host)), files_(std::move(site.resources)), hooks_(std::move(site.hooks)) {}

core::Handler* Dispatcher::handler_of(Target target) const {
  switch (target) {
    case Target::hit:
    case Target::handle:
    case Target::log_grpc: return ingress_.broker;
    case Target::contract:
    case Target::action: return ingress_.services;
    default: return ingress_.broker ? ingress_.broker : ingress_.services;
  }
}

bool Dispatcher::is_served(const Route& route) const { return is_probe(route.target) || handler_of(route.target); }

bool Dispatcher::is_post_only_hook(const RouteMatch& match) const {
  return match.route && match.route->target == Target::hook && !(hooks_ && hooks_->accepts_get(match.value));
}

/// Such a hook also has the paths below its own.
RouteMatch Dispatcher::find_forwarding_hook(std::string_view path) const {
  if (!hooks_ || !path.starts_with(kHooksPath)) return {};
  const auto match = find_route(Method::post, path.substr(0, path.find('/', kHooksPath.size())));
  return match.route && hooks_->forwards(match.value) ? match : RouteMatch();
}

RouteMatch Dispatcher::route_of(const Head& head) const {
  const auto hook = find_forwarding_hook(head.path);
  if (hook.route && (head.method != Method::other || head.method_token == "PATCH")) return hook;
  const auto match = find_route(head.method, head.path);
  return head.method != Method::post && is_post_only_hook(match) ? RouteMatch() : match;
}

std::string Dispatcher::methods_of(std::string_view path) const {
  if (find_forwarding_hook(path).route) return "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";
  if (is_post_only_hook(find_route(Method::post, path))) return "POST, OPTIONS";
  auto allowed = path == "*" ? "GET, HEAD, POST, PUT, DELETE, OPTIONS" : allowed_methods(path);
  if (files_.contains(path) && allowed.find("GET") == allowed.npos) allowed = allowed.empty() ? "GET, HEAD, OPTIONS" : "GET, HEAD, " + allowed;
  return allowed;
}

Plan Dispatcher::plan(const Head& head, std::string_view body, const boost::asio::ip::address& peer) const {
  // Elsewhere a client may still send the password of MailHog itself, which is ignored.
  if (const auto authorization = ingress_.process.token_always ? mailhog_authorization(head) : ""; !authorization.empty()) {
    auto with_bearer = head;
    with_bearer.authorization = authorization;
    return this->plan(with_bearer, body, peer);
  }
  Plan plan;
  if (head.method == Method::options) plan.answer = options_answer(codec_.rules(), head, methods_of(head.path));
  else if (head.method == Method::get || head.method == Method::head) plan.answer = files_.answer(head);
  if (plan.answer) return plan;
  const auto match = route_of(head);
  if (!match.route || !is_served(*match.route)) {
    refuse_path(plan, head, match.route);
    return plan;
  }
  plan.target = match.route->target;
  const Asker asker{peer, head.host, head.origin, head.fetch_site, head.fetch_mode, head.authorization, head.forwarded};
  if (plan.target == Target::metrics)
    if (auto allowed = codec_.check_administrator(asker); !allowed) {
      plan.answer = error_answer(allowed.error(), status_of(allowed.error().kind));
      return plan;
    }
  plan.cors = cors_headers(codec_.rules(), plan.target, head);
  if (is_probe(plan.target)) {
    plan.answer = probe(plan.target);
  } else if (plan.target == Target::hook) {
    if (auto understood = plan_hook(plan, head, match, body, asker); !understood) {
      if (hooks_) hooks_->report_refusal(match.value, understood.error());
      plan.answer = error_answer(understood.error(), status_of(understood.error().kind));
    }
    if (plan.answer) plan.answer->header("Cache-Control", "no-store");
  } else if (plan.target == Target::hit && body.empty() && !guards_hit(ingress_, codec_.rules(), asker)) {
    plan.answer = answer_hit(body);
  } else if (!takes_any_type(plan.target) && !is_json_type(head.content_type) && (plan.target == Target::action || !body.empty())) {
    plan.answer = refusal(415, "Content-Type must be application/json");
  } else if (auto understood = plan_call(plan, head, match, body, asker); !understood) {
    plan.answer = error_answer(understood.error(), status_of(understood.error().kind));
  }
  if (!plan.answer) return plan;
  if (is_contract_call(plan.target) && plan.target != Target::hit) plan.answer->header("X-Flexi-Id", codec_.id_of_refused(head, plan.target));
  plan.answer->headers += plan.cors;
  return plan;
}

void Dispatcher::refuse_path(Plan& plan, const Head& head, bool known_method) const {
  const auto* known = any_route(head.path);
  if (known_method || !(files_.contains(head.path) || (known && is_served(*known)))) {
    plan.answer = refusal(404, "there is nothing at this path");
  } else {
    const auto allowed = methods_of(head.path);
    plan.answer = refusal(405, "this path takes " + allowed);
    plan.answer->header("Allow", allowed);
  }
  if (known && is_contract_call(known->target)) plan.answer->headers += cors_headers(codec_.rules(), known->target, head);
}

Answer Dispatcher::probe(Target target) const {
  Answer answer;
  answer.content_type = kTextType;
  if (target == Target::metrics) {
    answer.content_type = "text/plain; version=0.0.4; charset=utf-8";
    ingress_.process.metrics.gauge("flexi_ready", "1 while /readyz says that this process can do its work, else 0").set(ingress_.process.readiness.ready() ? 1 : 0);
    answer.body = ingress_.process.metrics.expose() + runtime::expose_process_metrics();
  } else if (target == Target::readyz) {
    answer.content_type = kJsonType;
    answer.status = ingress_.process.readiness.ready() ? 200 : 503;
    answer.body = ingress_.process.readiness.to_json();
    if (ingress_.production) answer.body.insert(answer.body.size() - 1, R"(,"production":true)");  // the page then opens on its sign-in
  } else {
    answer.body = target == Target::ping ? "." : "ok";
  }
  return answer;
}

core::Result<void> Dispatcher::plan_call(Plan& plan, const Head& head, const RouteMatch& match, std::string_view body, const Asker& asker) const {
  std::string buffer;
  FLEXI_TRY(const auto text, body_text(body, head.content_type, head.content_encoding, max_body_bytes_, buffer));
  if (plan.target == Target::hit) {
    plan.answer = answer_hit(text);
    if (!guards_hit(ingress_, codec_.rules(), asker) || plan.answer->status != 200) return core::ok();
    plan.answer.reset();  // the broker gives the same answer, after the access check
  }
  plan.handler = handler_of(plan.target);
  return codec_.read(plan, head, match, text, asker);
}

/// The body's raw bytes are what was signed.
core::Result<void> Dispatcher::plan_hook(Plan& plan, const Head& head, const RouteMatch& match, std::string_view body, const Asker& asker) const {
  if (!hooks_) return core::not_found("there is nothing at this path");
  const auto header = [&head](std::string_view name) {
    const auto value = (*head.fields)[{name.data(), name.size()}];
    return std::string_view(value.data(), value.size());
  };
  const HookRequest request{.is_get = head.method == Method::get && hooks_->accepts_get(match.value),
                            .query = head.query,
                            .sender = [&] { return client_address(codec_.trusted_proxies(), asker.peer, head.forwarded_for); },
                            .joined_header = [&head](std::string_view name) { return joined_header(head, name); },
                            .whole = [&] { return received_request(head, match.value); }};
  Hooks::Call call{.answer = ""};  // HEAD stores nothing
  if (head.method != Method::head) {
    auto read = hooks_->read(match.value, header, body, std::time(nullptr), request);
    if (!read && read.error().kind == core::ErrorKind::unauthenticated) {
      const auto kept = hooks_->keep(std::string(match.value), request, body, read.error().message);
      if (!kept) read.error().detail = "the request is not kept: " + kept.error().message;
    }
    FLEXI_TRY(call, std::move(read));
  }
  if (!call.warning.empty()) ingress_.process.log.warning(call.warning, {{"action", match.value}});
  if (call.answer) {
    plan.answer.emplace();
    plan.answer->content_type = kTextType;
    plan.answer->body = std::move(*call.answer);
    return core::ok();
  }
  plan.handler = ingress_.broker;
  plan.id = call.request.id;
  plan.action = call.request.action;
  plan.request = std::move(call.request);
  plan.context = call.context(kHookPatience);
  plan.context.trace = core::TraceContext::from_traceparent(head.traceparent);
  if (request.is_get) {
    FLEXI_TRY(plan.context.hops, drivers::wire::CellHop::hops_of({.is_csv_row = true, .hops = plan.context.hops}));
  }
  return core::ok();
}

Answer Dispatcher::finish(const Plan& plan, const core::Result<core::Reply>& result) const {
  if (plan.target != Target::hook) return codec_.answer(plan, result);
  Answer answer;  // without a body: Slack would show it to its users
  answer.content_type = kTextType;
  answer.header("X-Flexi-Id", plan.id.str());
  // A conflict is with itself: it became a dead letter, and an operator has it.
  if (!result && result.error().kind != core::ErrorKind::conflict) answer = codec_.answer(plan, result);
  answer.header("Cache-Control", "no-store");
  return answer;
}

std::size_t Dispatcher::max_body_bytes(std::string_view path) const {
  auto match = find_forwarding_hook(path);
  if (!match.route && hooks_ && path.starts_with(kHooksPath)) match = find_route(Method::post, path);
  const auto own = match.route ? hooks_->max_body_bytes(match.value) : 0;
  return own > 0 ? own : max_body_bytes_;
}

Answer Dispatcher::too_large(const Head& head) const {
  const auto match = route_of(head);
  const auto* route = match.route;
  const auto message = "the body must be at most " + std::to_string(max_body_bytes(head.path)) + " bytes";
  if (hooks_ && route && route->target == Target::hook) hooks_->report_refusal(match.value, core::invalid_argument(message, "raise hook_max_body_bytes"));
  // /actions/… has the contract's CORS, but is none of its calls.
  const bool contract = route && is_contract_call(route->target) && route->target != Target::action;
  auto answer = refusal(contract ? 400 : 413, message);
  complete_refusal(answer, head);
  return answer;
}

Answer Dispatcher::no_room(const Head& head) const {
  auto answer = refusal(503, "the server holds too many requests, try again later");
  answer.header("Retry-After", "1");
  complete_refusal(answer, head);
  return answer;
}

/// What every answer of a contract call has, where the body has not been read.
void Dispatcher::complete_refusal(Answer& answer, const Head& head) const {
  const auto* route = find_route(head.method, head.path).route;
  if (!route || !is_contract_call(route->target)) return;
  if (route->target != Target::hit) answer.header("X-Flexi-Id", codec_.id_of_refused(head, route->target));
  answer.headers += cors_headers(codec_.rules(), route->target, head);
}

}  // namespace flexi::transports::http
