// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/api_keys.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "core/random.hpp"
#include "core/timestamp.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"
#include "services/authentication/sha256.hpp"

namespace flexi::services::authentication {

using core::awaitable, core::CallContext, core::Reply, core::Result;

namespace {

constexpr std::size_t kMaxKeyActions = 1000;

/// @param secret empty: it is left out
std::string key_json(const core::ApiKey& key, const std::string& secret = {}) {
  runtime::JsonWriter json;
  json.begin_object().field("name", key.name).key("actions").begin_array();
  for (const auto& action : runtime::parse_list(key.actions)) json.value(action);
  json.end_array().field("created_at", core::to_rfc3339(key.created_at));
  if (!secret.empty()) json.field("key", secret);
  return json.end_object().take();
}

Result<void> check_key_action(const std::string& action) {
  if (action.starts_with("keys."))
    return core::invalid_argument("actions: a key cannot manage keys; use the administrator's token for " + action);
  auto plain = action;
  if (core::is_administrative(action)) std::erase(plain, '.');
  if (core::is_key_name(plain)) return core::ok();
  return core::invalid_argument("actions: \"" + action +
                                "\" is not the name of an action, such as mail, orders or receipts.get");
}

Result<std::string> read_key_actions(const runtime::JsonObject& params) {
  FLEXI_TRY(const auto given, params.strings("actions"));
  if (!given || given->empty() || given->size() > kMaxKeyActions)
    return core::invalid_argument("actions must list 1 to " + std::to_string(kMaxKeyActions) +
                                  " actions that the key may call, such as mail and log");
  std::string joined;
  for (std::set<std::string> seen; const auto& action : *given) {
    FLEXI_TRY(check_key_action(action));
    if (seen.insert(action).second) joined.append(joined.empty() ? "" : ",").append(action);
  }
  return joined;
}

/// The fields that the request's action takes.
Result<core::ApiKey> read_key_params(const core::Request& request) {
  const auto* json = request.payload.get_if<core::Json>();
  if (!json) return core::invalid_argument(request.action + " takes a JSON object");
  FLEXI_TRY(const auto params, runtime::JsonObject::parse(json->text));
  core::ApiKey key;
  const bool has_actions = request.action == core::actions::kKeysCreate || request.action == core::actions::kKeysUpdate;
  if (has_actions || request.action == core::actions::kKeysRevoke) {
    FLEXI_TRY(key.name, params.required_string("name"));
    if (!core::is_key_name(key.name))
      return core::invalid_argument("name must be a key's name, of 1 to 48 letters, digits, - and _");
  }
  if (has_actions) {
    FLEXI_TRY(key.actions, read_key_actions(params));
  }
  FLEXI_TRY(params.nothing_unknown());
  return key;
}

}  // namespace

awaitable<Result<Reply>> ApiKeys::handle(core::Request request, CallContext context) {
  if (!store_) co_return core::unimplemented("the users' database cannot store API keys");
  FLEXI_CO_TRY(const auto key, read_key_params(request));
  if (request.action == core::actions::kKeysList) co_return co_await list(context);
  if (request.action == core::actions::kKeysCreate) co_return co_await create(key, context);
  if (request.action == core::actions::kKeysUpdate) co_return co_await update(key, context);
  if (request.action == core::actions::kKeysRevoke) co_return co_await revoke(key.name, context);
  co_return core::unimplemented("unknown action");
}

awaitable<Result<Reply>> ApiKeys::identify(std::string secret, CallContext context) {
  if (store_) {
    FLEXI_CO_TRY(const auto found, co_await store_->find(runtime::to_hex(sha256(secret)), context));
    if (!found.empty()) co_return Reply{.message = "ok", .data = key_json(found.front())};
  }
  co_return core::unauthenticated("the API key is unknown, or has been revoked");
}

awaitable<Result<Reply>> ApiKeys::describe(std::string name, CallContext context) {
  if (store_) {
    FLEXI_CO_TRY(const auto keys, co_await store_->list(context));
    const auto found = std::ranges::find(keys, name, &core::ApiKey::name);
    if (found != keys.end()) co_return Reply{.message = "ok", .data = key_json(*found)};
  }
  co_return core::not_found("the API key has been revoked");
}

awaitable<Result<Reply>> ApiKeys::list(CallContext context) {
  FLEXI_CO_TRY(const auto keys, co_await store_->list(context));
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& key : keys) json.raw(key_json(key));
  co_return Reply{.message = "ok", .data = json.end_array().take()};
}

awaitable<Result<Reply>> ApiKeys::create(core::ApiKey key, CallContext context) {
  std::array<std::uint8_t, 24> random;
  core::fill_random(random);
  const auto secret = std::string(core::kKeyPrefix) + runtime::to_hex(random);
  key.digest = runtime::to_hex(sha256(secret));
  key.created_at = std::chrono::system_clock::now();
  FLEXI_CO_TRY(const bool inserted, co_await store_->insert(key, context));
  if (!inserted)
    co_return core::conflict(
        "a key named " + key.name +
        " already exists: revoke it, or choose another name (`flexiconnect keys update` changes its actions)");
  co_return Reply{.message = "key created", .data = key_json(key, secret)};
}

awaitable<Result<Reply>> ApiKeys::update(core::ApiKey key, CallContext context) {
  FLEXI_CO_TRY(const bool updated, co_await store_->set_actions(key.name, key.actions, context));
  FLEXI_CO_TRY(const auto keys, co_await store_->list(context));
  const auto stored = std::ranges::find(keys, key.name, &core::ApiKey::name);
  if (!updated || stored == keys.end()) co_return core::not_found("there is no key named " + key.name);
  co_return Reply{.message = "key updated", .data = key_json(*stored)};
}

awaitable<Result<Reply>> ApiKeys::revoke(std::string name, CallContext context) {
  FLEXI_CO_TRY(const bool removed, co_await store_->remove(name, context));
  if (!removed) co_return core::not_found("there is no key named " + name);
  co_return Reply{.message = "key revoked",
                  .data = runtime::JsonWriter().begin_object().field("name", name).end_object().take()};
}

}  // namespace flexi::services::authentication
