// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/step_settings.hpp"

#include "apps/flows/adapters/chained_actions.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"
#include "apps/flows/read_source.hpp"
#include "expressions/mask_calls.hpp"
#include "pipeline/spec.hpp"

namespace flexi::apps {

using services::broker::CustomActionOptions;
using services::broker::CustomActions;
using services::broker::DestinationOptions;

namespace {

std::set<std::string> own_origin_names(const CustomActionOptions& action) {
  std::set<std::string> names;
  const auto add = [&names](const std::vector<std::string>& found) { names.insert(found.begin(), found.end()); };
  auto texts = action.steps;
  texts.insert(texts.end(), {action.when, action.shape});
  for (const auto& entry : action.to) {
    add(expressions::Template::origin_names(entry.url));
    if (const auto options = DestinationOptions::of(entry, action))
      texts.insert(texts.end(), {options.value().when, options.value().shape});
  }
  for (const auto& text : texts) add(expressions::origin_names(text));
  return names;
}

std::optional<steps::StepError> find_step_error(const CustomActions& actions, const CustomActionOptions& action,
                                                steps::Environment environment) {
  environment.service = [&actions](const std::string& name) -> core::Result<steps::Environment::Service> {
    FLEXI_TRY(check_callable(actions, name));
    return steps::Environment::Service();
  };
  const auto chain = steps::Chain::compile(action.steps, std::move(environment));
  return chain ? std::nullopt : std::optional(chain.error());
}

/// @return whether it has an `action:` destination
bool check_chains(runtime::Problems& problems, const CustomActions& actions, const std::string& name) {
  bool has_chain = false;
  for (const auto& entry : actions.at(name).to) {
    const auto next = chained_action(entry.url);
    if (next.empty()) continue;
    has_chain = true;
    if (!actions.contains(next)) problems.push_back({name + ".to", "action:" + next + " is not a configured action"});
    else if (actions.at(next).to.empty())
      problems.push_back({name + ".to", "action:" + next + " has no `to`: name its service's address here instead"});
    else if (downstream_actions(actions, next).contains(name))
      problems.push_back({name + ".to",
                          "action:" + next + " leads back to " + name + ", and messages would loop forever"});
  }
  return has_chain;
}

void check_table_steps(runtime::Problems& problems, const CustomActions& actions, const std::string& name) {
  for (const auto& [section, table] : actions.at(name).job.tables)
    if (const auto error = find_step_error(actions, {.steps = table.steps}, {}))
      problems.push_back({name + ".tables." + section + ".steps", show_step_error(*error, table.steps)});
}

void check_rule_settings(runtime::Problems& problems, const std::string& name, const CustomActionOptions& action) {
  if (action.job.sync) {
    const auto rules = RowRules::parse(action.masks, action.where, name);
    if (!rules) problems.push_back({name, rules.error().message});
    return;
  }
  if (const auto masks = TableRules::parse(action.masks, {}); !masks)
    return problems.push_back({name + ".masks", masks.error().message});
  if (const auto all = TableRules::parse(action.masks, action.where); !all)
    return problems.push_back({name + ".where", all.error().message});
  if (TableRules::of_steps(action.steps).empty()) return;
  if (action.from.empty() || !std::ranges::all_of(action.from, takes_table_rules, &runtime::NamedAddress::url))
    problems.push_back({name, "masks and row filters need a database with ?changes= as the source, without "
                              "events=debezium: for other messages, use the steps `set` and `where`"});
}

}  // namespace

steps::Environment step_environment(const std::string& action, const core::Diagnostics& diagnostics) {
  const auto read_file =
      [diagnostics](const std::string& path, const steps::Environment::RowVisitor& visit) -> core::Result<void> {
    const auto address = address_of_argument(path);
    if (path.starts_with("file:") || !file_path_of(address))
      return core::invalid_argument("lookup takes the plain path of a file");
    return read_source({.url = address}, {.visit = visit, .diagnostics = diagnostics});
  };
  return {.action = action, .read_file = read_file, .diagnostics = diagnostics};
}

core::Result<void> check_callable(const CustomActions& actions, const std::string& name) {
  const auto found = actions.find(name);
  if (found != actions.end() && !found->second.url.empty() && !found->second.has_own_consumer()) return core::ok();
  return core::invalid_argument(
      name +
      " is not an action whose service answers: the configuration file needs [actions.NAME] with url = [\"http://…\"]");
}

std::string show_step_error(const steps::StepError& error, std::span<const std::string> texts) {
  if (error.column == 0) return error.text();
  auto line = texts[error.step - 1];
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' '; }, ' ');
  return error.text() + "\n    " + line + "\n    " + std::string(error.column - 1, ' ') + "^";
}

void derive_flow_settings(CustomActions& actions) {
  for (auto& [name, action] : actions) {
    const auto rules = TableRules::parse(action.masks, action.where);
    if (rules && !action.job.sync) {  // check_steps() reports an error
      const auto texts = rules.value().steps();
      // Printed settings already have them.
      if (TableRules::of_steps(action.steps).steps() != texts)
        action.steps.insert(action.steps.begin(), texts.begin(), texts.end());
    }
    auto names = own_origin_names(action);
    for (const auto& next : downstream_actions(actions, name)) {
      auto fed = actions.at(next);
      names.merge(own_origin_names(fed));
      fed.from = action.from;
      if (carries_changes(fed)) action.carries_changes = actions.at(next).carries_changes = true;
    }
    action.origin_names.assign(names.begin(), names.end());
  }
}

runtime::Problems check_steps(const CustomActions& actions, Buffer buffer) {
  runtime::Problems problems;
  for (const auto& [name, action] : actions) {
    const bool has_chain = check_chains(problems, actions, name);
    check_rule_settings(problems, name, action);
    check_table_steps(problems, actions, name);
    if (action.steps.empty() && action.origin_names.empty() && !has_chain) continue;
    if (!action.url.empty())
      problems.push_back({name, "steps and origin() apply only to an action with `to`: write its service's address "
                                "there instead of in url"});
    else if (buffer == Buffer::rabbitmq)
      problems.push_back(
          {name,
           "steps, origin() and action: need the journal, and amqp.url makes RabbitMQ the buffer: set journal.url"});
    if (action.steps.empty()) continue;
    if (std::ranges::count(action.to, pipeline::kStepsKind, &runtime::NamedAddress::name) > 0)
      problems.push_back({name + ".to", "the name \"steps\" is that of the action's steps: choose another"});
    if (const auto error = find_step_error(actions, action, {}))
      problems.push_back({name + ".steps", show_step_error(*error, action.steps)});
  }
  return problems;
}

runtime::Problems check_step_files(const CustomActions& actions) {
  runtime::Problems problems;
  for (const auto& [name, action] : actions)
    if (const auto error =
            action.steps.empty() ? std::nullopt : find_step_error(actions, action, step_environment(name, {}));
        error && error->column == 0)
      problems.push_back({name + ".steps", error->text()});
  return problems;
}

void diagnose_expressions(const CustomActions& actions, const core::Diagnostics& diagnostics) {
  for (const auto& [name, action] : actions) {
    const auto of_action = diagnostics.for_action(name);
    for (const auto& text : action.steps) expressions::report_unexpanded_key(text, of_action);
    expressions::report_unexpanded_key(action.shape, of_action);
    for (std::size_t i = 0; i < action.to.size(); ++i) {
      const auto options = DestinationOptions::of(action.to[i], action);
      if (!options || (options.value().when == action.when && options.value().shape == action.shape)) continue;
      const auto& own = options.value();
      const auto destination = of_action.about(identities_of(name, action.to)[i].display);
      if (!action.shape.empty() && own.shape != action.shape)
        destination.report("expression-overridden"_code,
                           "its own shape replaces the action's and sees the original message",
                           "to change it for all destinations, use steps");
      if (!action.when.empty() && own.when != action.when)
        destination.report("expression-overridden"_code, "its own when replaces the action's",
                           "to filter for all destinations, use the step `where`");
    }
  }
}

}  // namespace flexi::apps
