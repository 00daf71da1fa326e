// SPDX-License-Identifier: Apache-2.0
#include "services/access/credentials.hpp"

#include <charconv>

#include "core/caller_name.hpp"
#include "core/identify_action.hpp"
#include "core/key_store.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::services::access {

using core::Result;

namespace {

constexpr std::size_t kMaxEncodedEmailBytes = 990;

/// Printable ASCII, so that every transport can carry it. Empty if it is too long.
std::string encode_email(std::string_view email) {
  const auto text =
      runtime::percent_encode_if(email, [](unsigned char c) { return c <= ' ' || c >= 0x7f || c == '%'; });
  return text.size() <= kMaxEncodedEmailBytes ? text : std::string();
}

Result<Identity> read_key(const std::string& data) {
  FLEXI_TRY(const auto key, runtime::JsonObject::parse(data));
  FLEXI_TRY(const auto name, key.required_string("name"));
  FLEXI_TRY(const auto actions, key.strings("actions"));
  Identity identity{.caller = "key:" + name, .is_key = true};
  if (actions) identity.actions.insert(actions->begin(), actions->end());
  return identity;
}

Result<Identity> read_user(const std::string& data) {
  FLEXI_TRY(const auto user, runtime::JsonObject::parse(data));
  FLEXI_TRY(const auto id, user.integer("id"));
  FLEXI_TRY(const auto email, user.string("email"));
  FLEXI_TRY(const auto roles, user.strings("roles"));
  if (!id) return core::invalid_argument("id is required");
  Identity identity{.caller = "user:" + std::to_string(*id) + ":" + encode_email(email.value_or("")),
                    .is_administrator = runtime::text_of_field(data, "administrator") == "true",
                    .signed_up = user.has("signed_up")};
  if (roles) {
    FLEXI_TRY(identity.roles, core::checked_roles(*roles));
    identity.caller += core::kRolesSeparator + core::join_roles(identity.roles);
  }
  return identity;
}

Result<Credentials::Verified> read_identity(const Result<core::Reply>& answer, bool is_key) {
  if (!answer) {
    auto error = answer.error();
    if (error.kind == core::ErrorKind::unauthenticated) return error;
    error.message = (is_key ? "the API key cannot be verified: " : "the token cannot be verified: ") + error.message;
    error.sent = core::Sent::no;
    return error;
  }
  auto identity = is_key ? read_key(answer.value().data) : read_user(answer.value().data);
  if (!identity)
    return core::permission_denied("the authentication service did not identify the caller", identity.error().message);
  return std::make_shared<const Identity>(std::move(identity).value());
}

/// @param name "user:17" or "key:shop"
core::Json identify_params(std::string_view name) {
  const auto own = name.substr(name.find(':') + 1);
  std::int64_t id = 0;
  std::from_chars(own.data(), own.data() + own.size(), id);
  runtime::JsonWriter json;
  if (name.starts_with("key:")) json.begin_object().field("key", own);
  else json.begin_object().field("user", id);
  return {json.end_object().take()};
}

}  // namespace

void add_token_field(core::Json& params, const std::string& token) {
  const auto object = runtime::JsonObject::parse(params.text);
  if (!object || object.value().has("token")) return;
  const bool is_empty = !params.text.contains('"');
  std::string field = is_empty ? "\"token\":" : ",\"token\":";
  runtime::append_json_string(field, token);
  params.text.insert(params.text.rfind('}'), field);
}

Credentials::Verified Credentials::cached(const std::string& key) {
  const auto now = now_();
  std::lock_guard lock(mutex_);
  const auto found = keys_.find(key);
  if (found == keys_.end()) return nullptr;
  auto& entry = found->second;
  const auto age = now - entry.asked_at;
  if (age >= kKeyLifetime || (age >= kKeyLifetime / 2 && !std::exchange(entry.is_refreshing, true))) return nullptr;
  return entry.identity;
}

core::awaitable<Result<Credentials::Verified>> Credentials::verify(std::string bearer, core::CallContext context) {
  if (!accounts_)
    co_return core::unauthenticated("this process cannot verify tokens or keys: set peers.authentication");
  core::Json params{"{}"};
  add_token_field(params, bearer);
  const core::Request request{.id = core::MessageId::generate(),
                              .action = std::string(core::actions::kMeGet),
                              .payload = std::move(params)};
  const bool is_key = bearer.starts_with(core::kKeyPrefix);
  const auto asked_at = now_();
  const auto result = read_identity(co_await accounts_->handle(request, std::move(context)), is_key);
  co_return is_key ? update_cache(bearer, result, asked_at) : result;
}

core::awaitable<Result<Credentials::Verified>> Credentials::identify(std::string caller, core::CallContext context) {
  if (!accounts_) co_return core::unavailable("peers.authentication is not set");
  const core::Request request{.id = core::MessageId::generate(),
                              .action = std::string(core::actions::kUsersIdentify),
                              .payload = identify_params(core::caller_name(caller))};
  const auto answer = co_await accounts_->handle(request, std::move(context));
  if (!answer) co_return answer.error();
  co_return read_identity(answer, caller.starts_with("key:"));
}

Result<Credentials::Verified> Credentials::update_cache(const std::string& key, Result<Verified> result,
                                                        Clock::time_point asked_at) {
  std::lock_guard lock(mutex_);
  if (result) {
    if (asked_at > forgotten_at_) keys_[key] = {.identity = result.value(), .asked_at = asked_at};
  } else if (const auto found = keys_.find(key); found != keys_.end()) {
    if (result.error().kind != core::ErrorKind::unauthenticated && now_() - found->second.asked_at < kKeyLifetime)
      return found->second.identity;
    keys_.erase(found);
  }
  return result;
}

void Credentials::forget_keys() {
  std::lock_guard lock(mutex_);
  keys_.clear();
  forgotten_at_ = now_();
}

}  // namespace flexi::services::access
