// SPDX-License-Identifier: Apache-2.0
// The actions "me.…": what the holder of a token does with their own account.
#include <string.h>

#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"
#include "services/authentication/account_rules.hpp"
#include "services/authentication/authentication_service.hpp"
#include "services/authentication/password_spellings.hpp"

namespace flexi::services::authentication {

using core::awaitable, core::CallContext, core::Reply, core::Result;

awaitable<Result<core::User>> AuthenticationService::user_of(std::optional<std::string> token, CallContext context) {
  if (!token || token->starts_with(core::kKeyPrefix))
    co_return core::unauthenticated("a login's token is required: give the header Authorization: Bearer <token>");
  if (!parts_.tokens)
    co_return core::unauthenticated("no token is valid here: authentication.token_key_file is not set");
  const auto now = std::chrono::system_clock::now();
  FLEXI_CO_TRY(const auto claims, parts_.tokens->check(*token, now));
  auto user = co_await parts_.users.find(claims.user_id, context);
  if (!user && user.error().kind != core::ErrorKind::not_found) co_return user.error();
  const auto invalid = [](const char* reason) {
    return core::unauthenticated("the token is not valid, or has expired: log in again", reason);
  };
  if (!user) co_return invalid("no such user");
  if (!user.value().active) co_return invalid("inactive user");
  if (claims.is_revoked(user.value(), now)) co_return invalid("the password has changed");
  co_return user;
}

awaitable<Result<Reply>> AuthenticationService::whose(core::Json params, CallContext context) {
  FLEXI_CO_TRY(const auto object, runtime::JsonObject::parse(params.text));
  FLEXI_CO_TRY(const auto token, object.string("token"));
  FLEXI_CO_TRY(object.nothing_unknown());
  if (token && token->starts_with(core::kKeyPrefix)) co_return co_await keys_.identify(*token, context);
  FLEXI_CO_TRY(const auto user, co_await user_of(token, context));
  FLEXI_CO_TRY(const bool administers, co_await is_administrator(user, context));
  auto data = to_json(user);
  data.pop_back();
  data += administers ? ",\"administrator\":true}" : ",\"administrator\":false}";
  co_return Reply{.message = "ok", .data = std::move(data)};
}

awaitable<Result<void>> AuthenticationService::confirm_password(core::User user, std::string password,
                                                                CallContext context) {
  FLEXI_CO_TRY(check_login(user.email, password));
  // One count for all addresses: only the holder of a token can add to it, and it delays no login.
  auto attempt = lockout_.begin(runtime::without_case(user.email), "password change");
  if (attempt.refused()) co_return core::overloaded("current_password was wrong too often: try again later");
  for (const PasswordSpellings spellings(std::move(password)); const auto& spelling : spellings) {
    FLEXI_CO_TRY(const bool matches, co_await parts_.hasher.verify(spelling, user.password_hash, context));
    if (!matches) continue;
    attempt.succeeded();
    co_return core::ok();
  }
  attempt.failed();
  co_return core::permission_denied("current_password is wrong");
}

awaitable<Result<Reply>> AuthenticationService::change_password(core::Json params, CallContext context) {
  FLEXI_CO_TRY(const auto object, runtime::JsonObject::parse(params.text));
  ::explicit_bzero(params.text.data(), params.text.size());
  FLEXI_CO_TRY(const auto token, object.string("token"));
  FLEXI_CO_TRY(auto user, co_await user_of(token, context));
  FLEXI_CO_TRY(auto current, object.required_string("current_password"));
  FLEXI_CO_TRY(auto typed, object.required_string("password"));
  FLEXI_CO_TRY(object.nothing_unknown());
  auto password = new_password(std::move(typed));
  if (auto checked = parts_.policy.check(password, {user.email, user.first_name, user.last_name}); !checked)
    co_return checked.error();
  FLEXI_CO_TRY(co_await confirm_password(user, std::move(current), context));
  FLEXI_CO_TRY(const auto hash, co_await parts_.hasher.hash(std::move(password), context));

  auto stored = co_await parts_.users.replace_password_hash(user.id, user.password_hash, hash, context);
  if (!stored && stored.error().kind == core::ErrorKind::conflict) {
    // A concurrent reset has revoked the token, and wins. A renewal of the hash has not.
    FLEXI_CO_TRY(user, co_await user_of(token, context));
    stored = co_await parts_.users.replace_password_hash(user.id, user.password_hash, hash, context);
  }
  if (!stored) co_return stored.error();
  user.password_hash = hash;
  Reply reply{.message = "password changed"};
  add_token(reply, user);
  co_return reply;
}

}  // namespace flexi::services::authentication
