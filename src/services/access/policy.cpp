// SPDX-License-Identifier: Apache-2.0
#include "services/access/policy.hpp"

#include <algorithm>

#include "core/account_actions.hpp"
#include "core/key_store.hpp"

namespace flexi::services::access {

namespace {

constexpr std::string_view kNamedKey = "key:", kNamedRole = "role:";
const Rule kOpen{.anyone = true};
const Rule kLocalCallersAndKeys{.local = true, .keys = true, .awaits_choice = true};
const Rule kKeysAndAdministrators{.keys = true};
const Rule kAdministrators{};

core::Error closed_error(std::string_view action) {
  return core::permission_denied(std::string(action) + " accepts no calls");
}

}  // namespace

core::Result<Rule> Rule::parse(const std::vector<std::string>& callers) {
  Rule rule;
  for (const auto& word : callers) {
    if ((word == "anyone" || word == "nobody") && callers.size() > 1)
      return core::invalid_argument("\"" + word + "\" must be the only entry");
    if (word == "anyone") rule.anyone = true;
    else if (word == "nobody") rule.administrators = false;
    else if (word == "users") rule.users = rule.signed_up_users = true;
    else if (word == "keys") rule.keys = true;
    else if (word.starts_with(kNamedKey) && core::is_key_name(word.substr(kNamedKey.size())))
      rule.named_keys.insert(word);
    else if (word.starts_with(kNamedRole) && core::is_role_name(word.substr(kNamedRole.size())))
      rule.roles.insert(word.substr(kNamedRole.size()));
    else if (word.contains(core::kKeyPrefix))
      return core::invalid_argument("contains a key: write its name instead, as key:NAME");
    else if (word != "administrators")
      return core::invalid_argument(
          "\"" + word + "\" is not one of anyone, users, role:NAME, keys, key:NAME, administrators and nobody");
  }
  return rule;
}

std::vector<std::string> Rule::words() const {
  if (anyone) return {"anyone"};
  if (!administrators) return {"nobody"};
  std::vector<std::string> all;
  if (local) all.emplace_back("local");
  if (users) all.emplace_back("users");
  for (const auto& role : roles) all.push_back(std::string(kNamedRole) + role);
  if (keys) all.emplace_back("keys");
  all.insert(all.end(), named_keys.begin(), named_keys.end());
  all.emplace_back("administrators");
  return all;
}

core::Result<void> Rule::check(std::string_view action, const Identity& identity) const {
  if (!administrators) return closed_error(action);
  if (anyone || identity.is_administrator) return core::ok();
  if (!identity.is_key) {
    if (identity.signed_up ? signed_up_users : users) return core::ok();
    if (std::ranges::find_first_of(roles, identity.roles) != roles.end()) return core::ok();
    if (!roles.empty()) return core::permission_denied(std::string(action) + " requires a role that this user lacks");
    if (users)
      return core::permission_denied(std::string(action) +
                                     " is not open to users who signed up: its setting `callers` must name users");
    return core::permission_denied(std::string(core::is_administrative(action) ? "administration" : action) +
                                   " is not open to this user");
  }
  const bool is_listed = action == kHit || identity.actions.contains(action);
  if (is_listed && (keys || named_keys.contains(identity.caller))) return core::ok();
  return core::permission_denied("the key " + identity.caller.substr(kNamedKey.size()) + " may not call " +
                                 std::string(action) +
                                 (is_listed ? ": the action's setting `callers` excludes it"
                                            : ": it is not among the key's actions"));
}

core::Error Rule::anonymous_error(std::string_view action) const {
  if (!administrators) return closed_error(action);
  const std::string name(action);
  const bool takes_logins = users || !roles.empty();
  if (takes_logins && !named_keys.empty())
    return core::unauthenticated(name + " requires a login's token or an API key: Authorization: Bearer <token>");
  // Clients match on it.
  if (takes_logins) return core::unauthenticated(name + " wants a login's token: Authorization: Bearer <token>");
  if (keys || !named_keys.empty())
    return with_remedy(
        core::unauthenticated(name + " requires an API key or an administrator's token: Authorization: Bearer <key>"));
  return core::unauthenticated(name + " requires an administrator's token: Authorization: Bearer <token>");
}

core::Error Rule::with_remedy(core::Error error) const {
  if (awaits_choice)
    error.message += " (only a direct caller on the server's machine needs none; add a key with `flexiconnect keys add "
                     "NAME --actions ACTION`, or open the server to anyone with production = false)";
  return error;
}

std::string_view ruling_action(std::string_view action) {
  namespace actions = core::actions;
  const bool is_like_login =
      action == actions::kAccountLogin || action == actions::kAccountRefresh || action == actions::kAccountSignUp ||
      action == actions::kAccountForgotPassword || action == actions::kAccountStartProvider ||
      action == actions::kAccountProviderLogin;
  return is_like_login ? actions::kAuth : action;
}

const Rule& Policy::default_rule() const {
  if (mode == Mode::development) return kOpen;
  return mode == Mode::production ? kKeysAndAdministrators : kLocalCallersAndKeys;
}

const Rule* Policy::find(std::string_view action) const {
  if (const auto found = rules.find(action); found != rules.end()) return &found->second;
  if (action == kHit) return &default_rule();
  if (action.starts_with("keys.")) return &kAdministrators;
  return core::is_administrative(action) ? &kKeysAndAdministrators : nullptr;
}

}  // namespace flexi::services::access
