// SPDX-License-Identifier: Apache-2.0
#include "apps/config/access_settings.hpp"

#include <algorithm>

#include "apps/config/service_list.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"

namespace flexi::apps {

using services::access::Mode, services::access::Policy, services::access::Rule;

namespace {

std::map<std::string, std::vector<std::string>> built_in_callers(const Settings& settings) {
  const auto& broker = settings.broker;
  return {{"auth", broker.auth.callers}, {"log", broker.log.callers}, {"mail", broker.mail.callers}};
}

/// An invalid list, which validation reports, admits nobody.
Rule rule_or(const std::vector<std::string>& callers, const Rule& otherwise) {
  if (callers.empty()) return otherwise;
  const auto rule = Rule::parse(callers);
  return rule ? rule.value() : Rule{.administrators = false};
}

bool runs_service_of(const Settings& settings, const std::string& action) {
  const auto* owner = owner_of(action);
  return owner && traits_of(settings.role).runs(owner->name);
}

/// The last two settings are signs of a proxy.
bool is_reachable(const Settings& settings) {
  return !settings.listens_on_loopback() || settings.distrusts_loopback() || !settings.http.trusted_proxies.empty();
}

Mode access_mode(const Settings& settings) {
  if (settings.production) return Mode::production;
  return settings.is_development() ? Mode::development : Mode::unset;
}

bool lacks_shared_token(const Settings& settings) {
  return settings.role != Role::all_in_one && settings.role != Role::front_end && settings.admin_token_file.empty();
}

}  // namespace

Policy policy_of(const Settings& settings, const services::broker::CustomActions& actions) {
  Policy policy{.mode = access_mode(settings),
                .refuses_example_password = settings.always_needs_admin_token() && settings.example_user != "yes"};
  for (const auto& name : added_actions()) policy.rules[name] = policy.default_rule();
  for (const auto& [name, callers] : built_in_callers(settings))
    policy.rules[name] = rule_or(callers, name == core::actions::kAuth ? Rule{.anyone = true} : policy.default_rule());
  policy.rules["mail"].max_delayed_per_user = settings.broker.mail.max_delayed_per_user;
  for (const auto& [name, action] : actions) {
    auto rule = policy.default_rule();
    if (action.is_protected) rule = {.users = true, .keys = true};
    else if (!settings.production && action.is_protected_remotely())
      rule = {.local = !settings.distrusts_loopback(), .users = settings.is_development(), .keys = true};
    policy.rules[name] = rule_or(action.callers, rule);
    policy.rules[name].max_delayed_per_user = action.max_delayed_per_user;
  }
  return policy;
}

bool restricts_own_services(const Settings& settings) {
  return std::ranges::any_of(policy_of(settings, {}).rules, [&](const auto& entry) {
    return !entry.second.anyone && runs_service_of(settings, entry.first);
  });
}

std::vector<std::string> open_to_other_machines(const Settings& settings,
                                                const services::broker::CustomActions& actions) {
  const bool is_broker = traits_of(settings.role).broker, reachable = is_reachable(settings);
  std::vector<std::string> open;
  for (const auto policy = policy_of(settings, actions); const auto& [name, rule] : policy.rules)
    if (reachable && rule.anyone && name != core::actions::kAuth && (is_broker || runs_service_of(settings, name)))
      open.push_back(name);
  if (!is_broker) return open;
  for (const auto& [name, action] : actions) {
    if (reachable && action.hook == "open") open.push_back("/hooks/" + name);
    for (auto& source : open_sources(action)) open.push_back(std::move(source));
  }
  return open;
}

std::string exposure_notice(const Settings& settings) {
  std::string text;
  for (const auto& name : open_to_other_machines(settings, settings.actions))
    text.append(text.empty() ? "open to other machines without a credential: " : ", ").append(name);
  if (!text.empty() && settings.is_development() && is_reachable(settings))
    text += " (to require keys, set production = true: docs/deployment/production.md)";
  return text;
}

runtime::Problems access_problems(const Settings& settings, const std::map<std::string, std::string>& origins) {
  runtime::Problems problems;
  const auto check = [&](const std::string& group, const std::vector<std::string>& callers) {
    if (const auto rule = Rule::parse(callers); !rule) problems.push_back({group + ".callers", rule.error().message});
    if (callers.empty() && origins.contains(group + ".callers"))
      problems.push_back({group + ".callers", R"(is empty: write ["nobody"], or remove it for the default)"});
  };
  for (const auto& [name, callers] : built_in_callers(settings)) check("broker." + name, callers);
  const auto check_quota = [&](const std::string& group, std::int64_t quota) {
    const auto describe = [&quota](runtime::OptionVisitor& v) { services::broker::describe_delay_quota(v, quota); };
    runtime::append_problems(problems, group, runtime::check_described(describe));
  };
  check_quota("broker.mail", settings.broker.mail.max_delayed_per_user);
  for (const auto& [name, action] : settings.actions) {
    check("actions." + name, action.callers);
    check_quota("actions." + name, action.max_delayed_per_user);
    // The journal releases a flow's delayed messages without asking who sent them.
    if (action.max_delayed_per_user > 0 && action.url.empty())
      problems.push_back({"actions." + name + ".max_delayed_per_user", "requires url: users cannot delay a flow"});
    if (action.is_protected && !action.callers.empty())
      problems.push_back({"actions." + name + ".callers",
                          R"(conflicts with protected, which means ["users", "keys"]: remove one of them)"});
  }
  if (lacks_shared_token(settings) &&
      (settings.production || (settings.is_development() && restricts_own_services(settings))))
    problems.push_back({"admin_token_file", "is required with production or callers: separate services recognise each "
                                            "other by this token, so give all of them the same"});
  return problems;
}

runtime::Problems check_shared_token(const Settings& settings) {
  if (!lacks_shared_token(settings) || access_mode(settings) != Mode::unset) return {};
  return {{"admin_token_file", "is required: separate services recognise each other by this token, so give all of them "
                               "the same; or set production = false, which opens them to anyone"}};
}

runtime::Problems access_warnings(const Settings& settings) {
  runtime::Problems warnings;
  const auto& role = traits_of(settings.role);
  if (settings.example_user == "yes" && is_reachable(settings) && role.runs(kAuthentication))
    warnings.push_back(
        {"example_user",
         "is yes, so other machines can log in as admin@example.com with the example password until you change it"});
  if (settings.is_development() || !role.broker) return warnings;
  for (const auto& [name, action] : settings.actions) {
    // For other actions, false is only the default, which print-config writes.
    const bool was_meant = settings.production || action.carries_changes || !action.hook_secret_file.empty();
    if (was_meant && action.protected_is_set && !action.is_protected && action.callers.empty())
      warnings.push_back(
          {"actions." + name + ".protected",
           R"(is false, which opens nothing unless production is false: remove it, or set callers = ["anyone"])"});
  }
  return warnings;
}

}  // namespace flexi::apps
