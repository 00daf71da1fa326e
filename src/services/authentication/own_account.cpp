// SPDX-License-Identifier: Apache-2.0
// The actions "me.…": what the holder of a token does with their own account.
#include "core/account_actions.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/authentication_service.hpp"
#include "services/authentication/password_spellings.hpp"
#include "services/authentication/roles_json.hpp"

namespace flexi::services::authentication {

using core::awaitable, core::CallContext, core::Reply, core::Result, runtime::JsonObject;

awaitable<Result<Reply>> AuthenticationService::handle_me(std::string action, JsonObject params, CallContext context) {
  namespace actions = core::actions;
  FLEXI_CO_TRY(const auto token, params.string("token"));
  if (action == actions::kMeGet) {
    FLEXI_CO_TRY(params.nothing_unknown());
    co_return co_await whose(token, std::move(context));
  }
  FLEXI_CO_TRY(auto caller, co_await sessions_.verify(token, context));
  if (action == actions::kMeChangePassword) co_return co_await change_password(std::move(caller), params, context);
  if (action == actions::kMeUpdate) co_return co_await change_names(caller.account.user, params, context);
  if (action == actions::kMeChangeEmail) {
    // The address receives reset links, so a password and a stolen session must not be enough to change it.
    if (!caller.account.state.totp.empty()) {
      FLEXI_CO_TRY(caller.check_fresh_login());
    }
    co_return co_await change_email(caller.account.user, params, context);
  }
  if (action != actions::kMeLogout && action != actions::kMeLogoutAll)
    co_return co_await handle_credentials(std::move(action), std::move(caller), params, context);
  FLEXI_CO_TRY(params.nothing_unknown());
  if (action == actions::kMeLogout) co_return co_await sessions_.log_out(std::move(caller), context);
  co_return co_await sessions_.log_out_everywhere(caller.account.user, context);
}

awaitable<Result<Reply>> AuthenticationService::whose(std::optional<std::string> token, CallContext context) {
  if (token && token->starts_with(core::kKeyPrefix)) co_return co_await keys_.identify(*token, context);
  FLEXI_CO_TRY(const auto caller, co_await sessions_.verify(token, context));
  co_return co_await describe_caller(caller.account, std::move(context));
}

awaitable<Result<Reply>> AuthenticationService::identify(JsonObject params, CallContext context) {
  FLEXI_CO_TRY(const auto key, params.string("key"));
  FLEXI_CO_TRY(const auto id, params.integer("user"));
  FLEXI_CO_TRY(params.nothing_unknown());
  if (key) co_return co_await keys_.describe(*key, std::move(context));
  if (!id) co_return core::invalid_argument("user or key is required");
  auto account = co_await parts_.accounts.find(*id, std::string(), context);
  if (!account && account.error().kind != core::ErrorKind::not_found) co_return account.error();
  if (!account) co_return core::not_found("the user has been deleted");
  if (!account.value().user.active) co_return core::not_found("the user has been disabled");
  co_return co_await describe_caller(std::move(account).value(), std::move(context));
}

awaitable<Result<Reply>> AuthenticationService::describe_caller(core::UserAccount account, CallContext context) {
  FLEXI_CO_TRY(const bool administers, co_await is_administrator(account, context));
  auto data = to_json(account.user);
  data.pop_back();
  if (account.state.signed_up) data += ",\"signed_up\":true";
  if (!account.state.roles.empty()) data += ",\"roles\":" + roles_array(account.state.roles);
  data += administers ? ",\"administrator\":true}" : ",\"administrator\":false}";
  co_return Reply{.message = "ok", .data = std::move(data)};
}

awaitable<Result<void>> AuthenticationService::confirm_password(core::User user, std::string password,
                                                                CallContext context) {
  FLEXI_CO_TRY(check_login(user.email, password));
  // One count for all addresses: only the holder of a token or a link can add to it, and it delays no login.
  auto attempt = co_await lockout_.begin(user.email, user.password_hash, "password change", context);
  if (attempt.refused()) co_return core::overloaded("current_password was wrong too often: try again later");
  for (const PasswordSpellings spellings(std::move(password)); const auto& spelling : spellings) {
    FLEXI_CO_TRY(const bool matches, co_await parts_.hasher.verify(spelling, user.password_hash, context));
    if (!matches) continue;
    co_await lockout_.succeeded(std::move(attempt), context);
    co_return core::ok();
  }
  co_await lockout_.failed(std::move(attempt));
  const AuditEvent event{.event = "password_check_failed", .user_id = user.id, .email = user.email, .is_warning = true};
  co_await audit_.write(event, context);
  co_return core::permission_denied("current_password is wrong");
}

awaitable<Result<Reply>> AuthenticationService::change_password(Caller caller, JsonObject params, CallContext context) {
  FLEXI_CO_TRY(const auto token, params.string("token"));
  FLEXI_CO_TRY(auto current, params.required_string("current_password"));
  FLEXI_CO_TRY(auto typed, params.required_string("password"));
  FLEXI_CO_TRY(params.nothing_unknown());
  auto& user = caller.account.user;
  auto password = new_password(std::move(typed));
  if (auto checked = parts_.policy.check(password, {user.email, user.first_name, user.last_name}); !checked)
    co_return checked.error();
  FLEXI_CO_TRY(co_await confirm_password(user, std::move(current), context));
  FLEXI_CO_TRY(const auto hash, co_await parts_.hasher.hash(std::move(password), context));

  auto stored = co_await parts_.users.replace_password_hash(user.id, user.password_hash, hash, context);
  if (!stored && stored.error().kind == core::ErrorKind::conflict) {
    // A concurrent reset has revoked the token, and wins. A renewal of the hash has not.
    FLEXI_CO_TRY(caller, co_await sessions_.verify(token, context));
    stored = co_await parts_.users.replace_password_hash(user.id, user.password_hash, hash, context);
  }
  if (!stored) co_return stored.error();
  user.password_hash = hash;
  mails_.notify(kPasswordChangedMail, user.email, context);
  co_await audit_.write("password_changed", user, context);
  if (caller.session_id.empty())
    co_return Reply{.message = "password changed", .token = sessions_.single_token(caller.account)};
  // The new password has ended the caller's session with all others.
  FLEXI_CO_TRY(auto reply, co_await sessions_.start(caller.account, core::Timestamp(), context));
  reply.message = "password changed";
  co_return reply;
}

awaitable<Result<Reply>> AuthenticationService::change_names(core::User user, JsonObject params, CallContext context) {
  FLEXI_CO_TRY(self_service_.check_enabled());
  if (params.has("email"))
    co_return core::invalid_argument("email cannot be changed here: use POST /me/email (the action me.change_email)");
  if (params.has("password"))
    co_return core::invalid_argument(
        "password cannot be changed here: use POST /me/password (the action me.change_password)");
  FLEXI_CO_TRY(const auto first_name, params.string("first_name"));
  FLEXI_CO_TRY(const auto last_name, params.string("last_name"));
  FLEXI_CO_TRY(params.nothing_unknown());
  FLEXI_CO_TRY(check_person_name("first_name", first_name.value_or("")));
  FLEXI_CO_TRY(check_person_name("last_name", last_name.value_or("")));
  FLEXI_CO_TRY(co_await parts_.accounts.rename(user.id, first_name, last_name, context));
  co_await audit_.write("name_changed", user, context);
  FLEXI_CO_TRY(user, co_await parts_.users.find(user.id, context));
  co_return Reply{.message = "user updated", .data = to_json(user)};
}

awaitable<Result<Reply>> AuthenticationService::change_email(core::User user, JsonObject params, CallContext context) {
  FLEXI_CO_TRY(self_service_.check_enabled());
  FLEXI_CO_TRY(auto email, params.required_string("email"));
  FLEXI_CO_TRY(auto current, params.required_string("current_password"));
  FLEXI_CO_TRY(params.nothing_unknown());
  FLEXI_CO_TRY(co_await confirm_password(user, std::move(current), context));
  co_return co_await self_service_.change_email(std::move(user), std::move(email), context);
}

awaitable<Result<Reply>> AuthenticationService::confirm_email(JsonObject params, CallContext context) {
  FLEXI_CO_TRY(self_service_.check_enabled());
  FLEXI_CO_TRY(const auto token, params.required_string("token"));
  FLEXI_CO_TRY(auto current, params.required_string("current_password"));
  FLEXI_CO_TRY(params.nothing_unknown());
  FLEXI_CO_TRY(auto change, co_await self_service_.find_email_change(token, context));
  FLEXI_CO_TRY(co_await confirm_password(change.user, std::move(current), context));
  co_return co_await self_service_.confirm_email(std::move(change), context);
}

}  // namespace flexi::services::authentication
