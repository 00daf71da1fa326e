// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/authentication_service.hpp"

#include <string.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/account_actions.hpp"
#include "core/identify_action.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/change_feed.hpp"
#include "services/authentication/foreign_hashes.hpp"
#include "services/authentication/password_spellings.hpp"
#include "services/authentication/password_stamp.hpp"

namespace flexi::services::authentication {

namespace asio = boost::asio;
using core::awaitable, core::CallContext, core::Reply, core::Result;

namespace {

constexpr int kMaxRenewals = 16;
constexpr std::chrono::seconds kRenewalTimeout{60};

runtime::Metrics::Counter login_counter(runtime::Metrics& metrics, const char* result) {
  return metrics.counter("flexi_logins_total", "Logins by outcome; locked: refused because of earlier failures", {{"result", result}});
}

Result<Reply> discovery_reply(const Tokens* tokens, const runtime::JsonObject& params) {
  FLEXI_TRY(params.nothing_unknown());
  if (!tokens) return core::not_found("discovery is off: set authentication.token_key_file");
  FLEXI_TRY(auto document, tokens->discovery_document());
  return Reply{.message = "ok", .data = std::move(document)};
}

}  // namespace

AuthenticationService::AuthenticationService(AuthenticationParts parts, AuthenticationOptions options)
    : parts_(std::move(parts)), options_(std::move(options)), succeeded_(login_counter(parts_.metrics, "succeeded")),
      failed_(login_counter(parts_.metrics, "failed")), locked_(login_counter(parts_.metrics, "locked")),
      renewed_(parts_.metrics.counter("flexi_password_renewals_total", "Stored hashes that a login replaced by one of the configured algorithm and cost")),
      scope_(parts_.executor, "password renewal", parts_.log) {}

awaitable<Result<Reply>> AuthenticationService::handle(core::Request request, CallContext context) {
  if (request.action == core::actions::kAuth) {
    if (!request.payload.get_if<core::Credentials>()) co_return core::invalid_argument("auth must contain email and password");
    co_return co_await log_in(std::move(request.payload.edit<core::Credentials>()), std::move(context));
  }
  const bool is_invitation = request.action == core::actions::kUsersInvite, is_feed = request.action == core::actions::kUsersTakeChanges;
  const bool identifies = request.action == core::actions::kUsersIdentify;
  if (const bool is_me = request.action.starts_with("me."); is_me || is_invitation || is_feed || identifies || request.action.starts_with("account.")) {
    if (!request.payload.get_if<core::Json>()) co_return core::invalid_argument(request.action + " takes a JSON object" + (is_me ? " with the field token" : ""));
    auto& text = request.payload.edit<core::Json>().text;
    auto params = runtime::JsonObject::parse(text);
    ::explicit_bzero(text.data(), text.size());
    if (!params) co_return params.error();
    if (is_invitation) co_return co_await self_service_.invite(std::move(params).value(), std::move(context));
    if (is_feed) co_return co_await take_changes(parts_.accounts, std::move(params).value(), std::move(context));
    if (identifies) co_return co_await identify(std::move(params).value(), std::move(context));
    if (is_me) co_return co_await handle_me(std::move(request.action), std::move(params).value(), std::move(context));
    co_return co_await handle_account(std::move(request.action), std::move(params).value(), std::move(context));
  }
  if (request.action.starts_with("keys.")) co_return co_await keys_.handle(std::move(request), std::move(context));
  co_return co_await user_actions_.handle(std::move(request), std::move(context));
}

awaitable<Result<Reply>> AuthenticationService::handle_account(std::string action, runtime::JsonObject params, CallContext context) {
  namespace actions = core::actions;
  if (action == actions::kAccountLogin) co_return co_await start_session(std::move(params), context);
  if (action == actions::kAccountProviders) co_return providers_.list();
  if (action == actions::kAccountStartProvider) co_return co_await providers_.start(std::move(params), context);
  if (action == actions::kAccountProviderLogin) co_return co_await start_provider_session(std::move(params), context);
  if (action == actions::kAccountSignUp) co_return co_await self_service_.sign_up(std::move(params), context);
  if (action == actions::kAccountConfirm) co_return co_await self_service_.confirm(std::move(params), context);
  if (action == actions::kAccountForgotPassword) co_return co_await self_service_.forgot_password(std::move(params), context);
  if (action == actions::kAccountResetPassword) co_return co_await self_service_.reset_password(std::move(params), context);
  if (action == actions::kAccountConfirmEmail) co_return co_await confirm_email(std::move(params), context);
  if (action == actions::kAccountCheckLink) co_return co_await self_service_.check_link(std::move(params), context);
  if (action == actions::kAccountApp) co_return self_service_.describe_app();
  if (action == actions::kAccountJwks) co_return Reply{.message = "ok", .data = parts_.tokens ? parts_.tokens->jwks() : R"({"keys":[]})"};
  if (action == actions::kAccountDiscovery) co_return discovery_reply(parts_.tokens, params);
  if (action != actions::kAccountRefresh && action != actions::kAccountLogout) co_return core::unimplemented("unknown action");
  FLEXI_CO_TRY(auto token, params.required_string("refresh_token"));
  FLEXI_CO_TRY(params.nothing_unknown());
  if (action == actions::kAccountRefresh) co_return co_await sessions_.refresh(std::move(token), context);
  co_return co_await sessions_.log_out(std::move(token), context);
}

awaitable<Result<Reply>> AuthenticationService::log_in(core::Credentials credentials, CallContext context) {
  FLEXI_CO_TRY(const auto account, co_await authenticate(std::move(credentials), context));
  // This request has no place for a code, and its response must not show that the password was right.
  if (needs_second_factor(options_, account.state)) {
    failed_.add();
    const AuditEvent event{.event = "login_failed", .user_id = account.user.id, .email = account.user.email, .detail = "a second factor is required", .is_warning = true};
    co_await audit_.write(event, context);
    co_return core::unauthenticated("invalid credentials", "the user needs a second factor, which only account.login takes");
  }
  succeeded_.add();
  co_await audit_.logged_in(account.user, context);
  co_return Reply{.message = "Logged in user " + account.user.email, .data = to_json(account.user), .token = sessions_.single_token(account)};
}

awaitable<Result<Reply>> AuthenticationService::start_session(runtime::JsonObject params, CallContext context) {
  core::Credentials credentials;
  FLEXI_CO_TRY(credentials.email, params.required_string("email"));
  FLEXI_CO_TRY(credentials.password, params.required_string("password"));
  FLEXI_CO_TRY(const auto earlier, params.string("refresh_token"));
  FLEXI_CO_TRY(auto proof, OtpProof::read(params));
  FLEXI_CO_TRY(params.nothing_unknown());
  FLEXI_CO_TRY(const auto account, co_await authenticate(std::move(credentials), context));
  FLEXI_CO_TRY(auto admitted, co_await second_factor_.admit(account, std::move(proof), context));
  const auto user = admitted.account.user;
  FLEXI_CO_TRY(auto reply, co_await open_session(std::move(admitted), std::chrono::system_clock::now(), earlier.value_or(""), context));
  succeeded_.add();
  co_await audit_.logged_in(user, context);
  co_return reply;
}

awaitable<Result<Reply>> AuthenticationService::start_provider_session(runtime::JsonObject params, CallContext context) {
  FLEXI_CO_TRY(auto response, ProviderResponse::read(params));
  FLEXI_CO_TRY(const auto earlier, params.string("refresh_token"));
  FLEXI_CO_TRY(auto proof, OtpProof::read(params));
  FLEXI_CO_TRY(params.nothing_unknown());
  FLEXI_CO_TRY(const auto login, co_await providers_.log_in(std::move(response), std::move(proof), context));
  FLEXI_CO_TRY(auto reply, co_await open_session(login.admitted, login.logged_in_at, earlier.value_or(""), context));
  succeeded_.add();
  co_await audit_.logged_in(login.admitted.account.user, context);
  co_return reply;
}

awaitable<Result<Reply>> AuthenticationService::open_session(Admitted admitted, core::Timestamp logged_in_at, std::string earlier, CallContext context) {
  // A damaged token in a client's storage must not keep its user from logging in.
  if (RefreshToken::parse(earlier)) {
    FLEXI_CO_TRY(co_await sessions_.log_out(earlier, context));
  }
  FLEXI_CO_TRY(auto reply, co_await sessions_.start(admitted.account, logged_in_at, context));
  if (admitted.recovery_codes.empty()) co_return reply;
  runtime::JsonWriter codes;
  codes.begin_array();
  for (auto& code : admitted.recovery_codes) codes.value(code);
  reply.data.insert(reply.data.size() - 1, ",\"recovery_codes\":" + codes.end_array().take());
  co_return reply;
}

awaitable<Result<core::UserAccount>> AuthenticationService::authenticate(core::Credentials credentials, CallContext context) {
  if (auto checked = check_login(credentials.email, credentials.password); !checked) co_return checked.error();
  const bool empty = credentials.password.empty();
  const PasswordSpellings spellings(std::move(credentials.password));
  if (auto admitted = co_await client_limit_.admit(context); !admitted) {
    locked_.add();
    co_return admitted.error();
  }
  auto user = co_await parts_.users.find_by_email(credentials.email, context);
  if (!user && user.error().kind != core::ErrorKind::not_found) co_return user.error();
  std::string hash = user ? user.value().password_hash : std::string();
  // The account's own spelling of its e-mail: another is no other account to guess at.
  const auto& email = user ? user.value().email : credentials.email;
  auto attempt = co_await lockout_.begin(email, hash, context.client, context);
  // Decided before the checks, which are made in any case.
  const char* refusal = attempt.refused() ? "locked out" : !user ? "unknown user" : !user.value().active ? "inactive user" : empty ? "empty password"
                        : !known_hash(hash) ? "the password hash is of an unsupported kind" : nullptr;
  const std::string* right = nullptr;
  for (auto& spelling : spellings) {
    auto matches = co_await parts_.hasher.verify(spelling, hash, context);
    if (!matches) co_return matches.error();
    if (!matches.value() || refusal) continue;
    right = &spelling;
    break;
  }
  if (!right) {
    const auto known = user ? user.value() : core::User();
    const std::string reason = refusal ? refusal : "wrong password";
    co_await note_failure(std::move(attempt), known, reason, context);
    co_return core::unauthenticated("invalid credentials", reason);
  }
  co_await lockout_.succeeded(std::move(attempt), context);
  FLEXI_CO_TRY(auto account, co_await parts_.accounts.find(user.value().id, std::string(), context));
  // Tokens must be bound to the password that was checked, not to one that was set meanwhile.
  account.user = std::move(user).value();
  if (!parts_.hasher.is_current(hash)) renew_behind(account.user.id, *right, std::move(hash));
  co_return account;
}

awaitable<void> AuthenticationService::note_failure(SharedLockout::Attempt attempt, core::User user, std::string reason, CallContext context) {
  (attempt.refused() ? locked_ : failed_).add();
  // What is nobody's e-mail is not repeated: it may be a password in the wrong field.
  if (const auto delay = co_await lockout_.failed(std::move(attempt)))
    parts_.log.warning("repeated failed logins: further attempts are delayed",
                       {{"email", runtime::without_case(user.email)}, {"from", context.client}, {"seconds", static_cast<double>(delay->count()) / 1000}});
  co_await client_limit_.count_failure(context.client);
  const AuditEvent event{.event = "login_failed", .user_id = user.id, .email = user.email, .detail = reason, .is_warning = true};
  co_await audit_.write(event, context);
}

awaitable<Result<bool>> AuthenticationService::is_administrator(core::UserAccount account, CallContext context) {
  if (account.state.chose_email) co_return false;
  auto& user = account.user;
  const auto is_his = [email = runtime::without_case(user.email)](auto& named) { return runtime::without_case(named) == email; };
  if (std::none_of(options_.administrators.begin(), options_.administrators.end(), is_his)) co_return false;
  // The rights are the e-mail's owner's, not those of another account that shares it.
  auto owner = co_await parts_.users.find_owner(std::move(user.email), std::move(context));
  if (!owner && owner.error().kind != core::ErrorKind::not_found) co_return owner.error();
  co_return owner && owner.value().id == user.id;
}

void AuthenticationService::renew_behind(std::int64_t id, std::string password, std::string old_hash) {
  // One more than this waits for the user's next login.
  if (renewals_.fetch_add(1) >= kMaxRenewals) {
    renewals_.fetch_sub(1);
    ::explicit_bzero(password.data(), password.size());
    return;
  }
  asio::post(parts_.executor, [this, id, password = std::move(password), old_hash = std::move(old_hash)]() mutable {
    if (stopping_) {
      renewals_.fetch_sub(1);
      ::explicit_bzero(password.data(), password.size());
      return;
    }
    scope_.spawn(renew(id, std::move(password), std::move(old_hash)));
  });
}

awaitable<void> AuthenticationService::renew(std::int64_t id, std::string password, std::string old_hash) {
  const auto context = CallContext::with_timeout(kRenewalTimeout);
  auto hash = co_await parts_.hasher.hash(std::move(password), context, renewal_salt(old_hash));
  std::optional<core::Error> failure;
  if (!hash) {
    failure = hash.error();
  } else if (auto set = co_await parts_.users.replace_password_hash(id, std::move(old_hash), std::move(hash.value()), context); !set) {
    failure = set.error();
  }
  renewals_.fetch_sub(1);
  if (!failure) renewed_.add();
  else if (failure->kind != core::ErrorKind::conflict && failure->kind != core::ErrorKind::not_found)
    parts_.log.warning("a password hash was not upgraded; the next login tries again", {{"user", id}, {"error", failure->message}, {"detail", failure->detail}});
}

awaitable<void> AuthenticationService::stop() {
  stopping_ = true;
  scope_.cancel();
  co_await scope_.join();
  co_await mails_.stop();
}

}  // namespace flexi::services::authentication
