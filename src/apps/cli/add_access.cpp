// SPDX-License-Identifier: Apache-2.0
// The command `access`.
#include <boost/json.hpp>
#include <iostream>

#include "apps/cli/commands.hpp"
#include "apps/cli/table.hpp"
#include "apps/config/access_settings.hpp"
#include "core/account_actions.hpp"
#include "transports/http/routes.hpp"

namespace flexi::apps::cli {

namespace {

struct AccessRow {
  std::string route{}, action{};
  std::vector<std::string> callers{};  ///< empty: no rule is declared
};

std::vector<std::string> callers_of(const transports::http::Route& route, const services::access::Policy& policy,
                                    bool trusts_loopback) {
  using Kind = transports::http::Target;
  using services::access::Rule;
  switch (route.target) {
    case Kind::ping:
    case Kind::healthz:
    case Kind::readyz: return {"anyone"};
    case Kind::metrics: return Rule{.local = trusts_loopback}.words();
    case Kind::handle:
    case Kind::action: return {"as its action"};
    case Kind::hook: return {"as its hook"};
    case Kind::account:
      if (core::is_public_document(route.action)) return {"anyone"};
      if (services::access::ruling_action(route.action) == route.action) return {"its owner"};
      break;
    case Kind::hit: return policy.default_rule().words();
    case Kind::log_grpc:
    case Kind::contract:
    case Kind::administer: break;
  }
  const auto* declared = policy.find(services::access::ruling_action(route.action));
  if (!declared) return {};
  auto rule = *declared;
  if (core::is_administrative(route.action)) rule.local = trusts_loopback;
  return rule.words();
}

int print_access(const Settings& settings, bool with_routes, bool as_json) {
  const auto policy = policy_of(settings, settings.actions);
  std::vector<AccessRow> rows;
  for (const auto& [name, rule] : policy.rules) rows.push_back({.action = name, .callers = rule.words()});
  for (const auto& [name, action] : settings.actions) {
    if (!action.hook.empty())
      rows.push_back({.route = action.hook_forward ? "* /hooks/" + name + "/*" : "POST /hooks/" + name,
                      .action = name,
                      .callers = {action.hook == "open" ? "anyone" : "signed"}});
    if (action.hook_get) rows.push_back({.route = "GET /hooks/" + name, .action = name, .callers = {"anyone"}});
  }
  if (with_routes)
    for (const auto& route : transports::http::all_routes())
      rows.push_back({.route = std::string(method_name(route.method)).append(" ").append(route.pattern),
                      .action = std::string(route.action),
                      .callers = callers_of(route, policy, !settings.always_needs_admin_token())});

  boost::json::array objects;
  std::vector<std::vector<std::string>> table{{"ACTION", "ROUTE", "CALLERS"}};
  for (const auto& row : rows) {
    objects.push_back(boost::json::object{
        {"action", row.action}, {"route", row.route}, {"callers", boost::json::value_from(row.callers)}});
    std::string callers;
    for (const auto& word : row.callers) callers.append(callers.empty() ? "" : ", ").append(word);
    table.push_back({row.action, row.route.empty() ? "any" : row.route, callers});
  }
  std::cout << (as_json ? boost::json::serialize(objects) + "\n" : format_table(table));
  return exit_ok;
}

}  // namespace

void add_access(Commands& commands) {
  auto& with_routes = commands.keep(false);
  const auto run = [&] {
    return commands.with_settings([&](const Settings& settings) {
      return print_access(settings, with_routes, commands.target.json);
    });
  };
  auto& command =
      *commands.add(commands.app, "access", "Print who may call each action, according to the settings", run, kOther)
           .fallthrough();
  command.add_flag("--routes", with_routes, "Also every HTTP route");
  command.add_flag("--json", commands.target.json, "Print data as JSON");
}

}  // namespace flexi::apps::cli
