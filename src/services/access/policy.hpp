// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "core/user_roles.hpp"

namespace flexi::services::access {

/// The action of `POST /`, and of a request that names none.
inline constexpr std::string_view kHit = "hit";

/// A caller whose credential has been verified.
struct Identity {
  std::string caller;  ///< as CallContext::caller
  bool is_key = false;
  bool is_administrator = false;
  bool signed_up = false;                        ///< a user whom no administrator created
  std::set<std::string, std::less<>> actions{};  ///< of a key
  core::UserRoles roles{};
};

/// Who may call an action.
struct Rule {
  bool anyone = false;
  bool local = false;  ///< anonymous callers on this machine
  bool users = false;
  bool signed_up_users = false;        ///< only where `callers` names users
  bool keys = false;                   ///< every key that lists the action
  std::set<std::string> named_keys{};  ///< "key:shop", if it lists the action
  core::UserRoles roles{};             ///< users who have any of them
  bool administrators = true;
  std::int64_t max_delayed_per_user = 0;  ///< 0: users may not delay
  bool awaits_choice = false;             ///< it is closed to other machines only because `production` is not set

  /// Reads the setting `callers`.
  /// @return invalid_argument that names the valid entries
  static core::Result<Rule> parse(const std::vector<std::string>& callers);
  /// In the words of that setting, and "local".
  std::vector<std::string> words() const;

  bool admits_anonymous(bool from_this_machine) const { return anyone || (local && from_this_machine); }
  /// @return permission_denied with the reason
  core::Result<void> check(std::string_view action, const Identity& identity) const;
  /// The error for a caller without a credential.
  core::Error anonymous_error(std::string_view action) const;
  /// Adds to such an error what the owner can do, if the rule awaits a choice.
  core::Error with_remedy(core::Error error) const;
};

/// The action whose rule applies: `auth` for those that log in, or that lead to a login without a credential.
std::string_view ruling_action(std::string_view action);

/// What the setting `production` says. It decides who may call an action without `callers`.
enum class Mode {
  development,  ///< false: anyone
  unset,        ///< a direct caller on this machine, and otherwise as in production
  production,   ///< true: keys and administrators
};

/// The rule of every action, whichever ingress it comes by.
struct Policy {
  Mode mode = Mode::unset;
  bool refuses_example_password = false;             ///< from other machines
  std::map<std::string, Rule, std::less<>> rules{};  ///< of built-in and custom actions

  /// The rule of an action whose settings say nothing, and of one that does not exist.
  const Rule& default_rule() const;
  /// Null: there is no such action.
  const Rule* find(std::string_view action) const;
};

}  // namespace flexi::services::access
