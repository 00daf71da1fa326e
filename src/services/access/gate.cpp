// SPDX-License-Identifier: Apache-2.0
#include "services/access/gate.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/account_actions.hpp"
#include "core/caller_name.hpp"
#include "core/key_store.hpp"
#include "runtime/policies/clock.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/access/due_check.hpp"
#include "services/access/verified_stream.hpp"

namespace flexi::services::access {

namespace actions = core::actions;
using core::CallContext, core::Request;

namespace {

const Identity kAdministrator{.caller = "admin", .is_administrator = true};
/// How long an open action waits to learn who calls.
constexpr std::chrono::milliseconds kOptionalTimeout{2'000};

std::string_view action_of(const Request& request) {
  return request.action.empty() ? kHit : ruling_action(request.action);
}

bool is_for_users_only(const Rule& rule) {
  return (rule.users || !rule.roles.empty()) && !rule.keys && rule.named_keys.empty();
}

/// Refuses without counting, logging or an alert, for what users do every day.
core::awaitable<core::Result<core::Reply>> refuse_quietly(core::Error error) {
  error.detail.clear();  // the ingress would log it for every request
  return runtime::policies::refuse(std::move(error));
}

std::optional<core::Credentials> credentials_in(const Request& request) {
  if (const auto* login = request.payload.get_if<core::Credentials>()) return *login;
  const auto* params = request.payload.get_if<core::Json>();
  if (!params || request.action != actions::kAccountLogin) return std::nullopt;
  const auto object = runtime::JsonObject::parse(params->text);
  if (!object) return std::nullopt;
  const auto email = object.value().required_string("email"), password = object.value().required_string("password");
  if (!email || !password) return std::nullopt;
  return core::Credentials{email.value(), password.value()};
}

bool has_example_password(const Request& request) {
  const auto login = credentials_in(request);
  if (!login || login->password != "verysecret") return false;
  // A database's collation may fold other letters to ASCII ones.
  return runtime::without_case(login->email) == "admin@example.com" ||
         std::ranges::any_of(login->email, [](unsigned char c) { return c >= 0x80; });
}

}  // namespace

const Rule& Gate::rule_of(const Request& request) const {
  const auto& policy = policy_();
  const auto* rule = policy.find(action_of(request));
  return rule ? *rule : policy.default_rule();
}

Gate::Answer Gate::handle(Request request, CallContext context) {
  auto bearer = std::exchange(context.bearer, {});
  if (request.action.starts_with("me.")) {
    // The authentication service verifies these itself.
    if (!bearer.empty() && request.payload.get_if<core::Json>())
      add_token_field(request.payload.edit<core::Json>(), bearer);
    return inner_.handle(std::move(request), std::move(context));
  }
  // The others have their credential among their parameters, or need none.
  if (action_of(request).starts_with("account.")) return inner_.handle(std::move(request), std::move(context));
  if (context.preauthorized) return forward(std::move(request), std::move(context));
  if (context.caller == kAdministrator.caller) return authorize(std::move(request), std::move(context), kAdministrator);

  const auto& rule = rule_of(request);
  const bool is_open = rule.admits_anonymous(context.from_this_machine);
  const bool is_key = bearer.starts_with(core::kKeyPrefix);
  if (!is_open && bearer.empty()) {
    auto error = rule.anonymous_error(action_of(request));
    return is_for_users_only(rule) ? refuse_quietly(std::move(error)) : refuse(request, std::move(error));
  }
  // A built-in service is not told who calls, so a token matters to it only as the scope of an idempotency key.
  const bool is_unused = bearer.empty() || action_of(request) == actions::kAuth ||
                         (!is_key && !request.id_from_caller && core::find_action(request.action));
  if (is_open && is_unused) return admit(std::move(request), std::move(context), false);
  const bool uses_cache = is_key && request.action != actions::kLogsTail;
  if (const auto identity = uses_cache ? credentials_.cached(bearer) : nullptr)
    return authorize(std::move(request), std::move(context), *identity);
  return verify(std::move(request), std::move(context), std::move(bearer), is_open && !is_key);
}

Gate::Answer Gate::verify(Request request, CallContext context, std::string bearer, bool is_optional) {
  // Under another identity, a repeated idempotency key would be another message.
  const bool may_stay_unknown = is_optional && !request.id_from_caller;
  const auto lookup =
      may_stay_unknown ? context.limited_to(std::min(kOptionalTimeout, context.remaining() / 2)) : context;
  const auto identity = co_await credentials_.verify(bearer, lookup);
  if (identity) {
    const bool is_tail = request.action == actions::kLogsTail;
    auto reply = co_await authorize(std::move(request), std::move(context), *identity.value());
    if (is_tail && reply && reply.value().events)
      reply.value().events = std::make_unique<VerifiedStream>(std::move(reply.value().events), credentials_, bearer);
    co_return reply;
  }
  if (is_optional && (may_stay_unknown || !core::is_transient(identity.error().kind)))
    co_return co_await admit(std::move(request), std::move(context), false);
  if (identity.error().kind != core::ErrorKind::unauthenticated) co_return identity.error();
  const bool has_login_ended = !bearer.starts_with(core::kKeyPrefix) && identity.error().code != core::kForeignToken;
  if (has_login_ended) co_return co_await refuse_quietly(identity.error());
  co_return co_await refuse(request, identity.error());
}

Gate::Answer Gate::authorize(Request&& request, CallContext&& context, const Identity& identity) {
  if (const auto& rule = rule_of(request); !rule.admits_anonymous(context.from_this_machine))
    if (const auto allowed = rule.check(action_of(request), identity); !allowed) {
      const bool lacks_role = !identity.is_key && !rule.roles.empty();
      return lacks_role ? refuse_quietly(allowed.error()) : refuse(request, allowed.error());
    }
  context.caller =
      identity.is_administrator && core::is_administrative(request.action) ? kAdministrator.caller : identity.caller;
  return admit(std::move(request), std::move(context), identity.is_key || identity.is_administrator);
}

Gate::Answer Gate::admit(Request&& request, CallContext&& context, bool is_trusted) {
  const auto& policy = policy_();
  // The broker refuses the delay of an action that does not exist, or that never waits.
  if (request.deliver_at == core::Timestamp{} || !policy.rules.contains(request.action) ||
      !core::may_wait(request.action))
    return forward(std::move(request), std::move(context));
  if (core::is_user_or_key(context.caller)) mark_as_delayed(context);
  const auto& rule = rule_of(request);
  const bool is_developer =
      rule.admits_anonymous(context.from_this_machine) &&
      (policy.mode == Mode::development || (policy.mode == Mode::unset && context.from_this_machine));
  if (is_trusted || is_developer) return forward(std::move(request), std::move(context));
  if (rule.max_delayed_per_user == 0)
    return refuse_quietly(core::permission_denied(fmt::format(
        "only keys and administrators may delay {}, because it has no max_delayed_per_user", request.action)));
  return delay_within_quota(std::move(request), std::move(context), rule.max_delayed_per_user);
}

Gate::Answer Gate::delay_within_quota(Request request, CallContext context, std::int64_t limit) {
  const DelayQuota::Delayed delayed{.action = request.action, .caller = context.caller, .due = request.deliver_at};
  if (!delays_.reserve(delayed, limit))
    co_return core::overloaded(fmt::format("this caller already has {} delayed requests of {}: wait until one is due",
                                           limit, request.action));
  auto reply = co_await inner_.handle(std::move(request), std::move(context));
  if (reply ? reply.value().duplicate : reply.error().sent == core::Sent::no) delays_.release(delayed);
  co_return reply;
}

Gate::Answer Gate::forward(Request&& request, CallContext&& context) {
  if (request.action == actions::kKeysRevoke || request.action == actions::kKeysUpdate)
    return change_key(std::move(request), std::move(context));
  if (!context.from_this_machine && !context.preauthorized && has_example_password(request))
    return log_in_as_example(std::move(request), std::move(context));
  return inner_.handle(std::move(request), std::move(context));
}

Gate::Answer Gate::log_in_as_example(Request request, CallContext context) {
  constexpr auto kReason = "the example password is refused from other machines and through proxies: change it, or set "
                           "example_user = \"yes\"";
  if (policy_().refuses_example_password)
    co_return co_await refuse(request, core::unauthenticated("invalid credentials", kReason));
  auto reply = co_await inner_.handle(std::move(request), context);
  if (reply) refusals_.warn_of_example_login(context.client);
  co_return reply;
}

Gate::Answer Gate::change_key(Request request, CallContext context) {
  auto reply = co_await inner_.handle(std::move(request), std::move(context));
  credentials_.forget_keys();
  co_return reply;
}

Gate::Answer Gate::refuse(const Request& request, core::Error error) {
  const auto action = ruling_action(request.action);
  refusals_.add(policy_().rules.contains(action) ? action : Refusals::kOther, error);
  return refuse_quietly(std::move(error));
}

}  // namespace flexi::services::access
