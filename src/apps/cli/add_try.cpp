// SPDX-License-Identifier: Apache-2.0
#include <boost/json.hpp>
#include <iostream>
#include <memory>

#include "apps/cli/commands.hpp"
#include "apps/cli/try_input.hpp"
#include "apps/cli/try_report.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/client/exchange.hpp"
#include "apps/flows/adapters/handler_target.hpp"
#include "apps/flows/admin/preview.hpp"
#include "apps/flows/step_settings.hpp"
#include "apps/server/called_services.hpp"
#include "core/diagnostics.hpp"
#include "expressions/functions.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

struct TryOptions {
  std::string action{}, id{}, answer{}, expect{}, destination{}, table{};
  std::vector<std::string> steps{};
  TryInput input{};
  bool calls = false;
};

core::Result<std::string> preview_with_calls(const Settings& settings, PreviewRequest& request) {
  Process process(settings, 1);
  process.diagnostics = request.diagnostics;
  AllTransports transports(settings, process, {});
  CalledServices services(settings, process);
  FLEXI_TRY(services.open(transports));
  HandlerTargets targets(process.shards.executor(0), process.log);
  request.service = [&](const std::string& name) -> steps::Environment::Service {
    return std::bind_front(&pipeline::RequestTarget::send,
                           targets.for_handler([&services, name] { return services.find(name); }));
  };
  auto result = preview(settings.actions, request);
  process.shards.run(targets.stop());
  return result;
}

/// @return false if there is no such destination
bool keep_destination(json::object& preview, const TryOptions& options) {
  for (auto& input : preview.at("inputs").as_array()) {
    auto& destinations = input.as_object().at("destinations").as_array();
    const auto is_other = [&options](const json::value& each) {
      const auto label = text(each.as_object(), "label");
      return label != options.destination && label != options.action + "@" + options.destination;
    };
    destinations.erase(std::remove_if(destinations.begin(), destinations.end(), is_other), destinations.end());
    if (destinations.empty()) return false;
  }
  return true;
}

int show_preview(json::object preview, const TryOptions& options, bool as_json) {
  if (const auto* error = preview.if_contains("error")) {
    const steps::StepError located{.step = error->at("step").to_number<std::size_t>(),
                                   .column = error->at("column").to_number<std::size_t>(),
                                   .message = text(error->as_object(), "message")};
    std::cerr << "flexiconnect: "
              << show_step_error(located, json::value_to<std::vector<std::string>>(preview.at("steps"))) << "\n";
    return exit_refused;
  }
  if (!options.destination.empty() && !keep_destination(preview, options))
    return report(core::not_found(options.action + " has no destination " + options.destination +
                                  ": give its name, or its label as `try` prints it"));
  for (const auto& diagnostic : read_diagnostics(preview)) print_diagnostic(diagnostic);
  if (!options.expect.empty()) return compare_preview(preview, options.expect);
  if (!as_json) return print_preview(preview);
  std::cout << json::serialize(preview) << "\n";
  return judge_preview(preview);
}

core::Result<std::string> preview_locally(const Settings& settings, const TryOptions& options) {
  const auto action = settings.actions.find(options.action);
  if (action == settings.actions.end()) return core::not_found("the settings have no action " + options.action);
  PreviewRequest request{.action = options.action, .table = options.table};
  if (!options.steps.empty()) request.steps = options.steps;
  if (!options.answer.empty()) request.answer = options.answer;
  request.diagnostics = std::make_shared<runtime::DiagnosticLog>(nullptr, settings.silence_warnings);
  const core::Diagnostics diagnostics(request.diagnostics, options.action);
  auto inputs = options.input.read(action->second, settings.journal.host_name(), diagnostics);
  if (!inputs)  // no preview will list them
    for (const auto& diagnostic : request.diagnostics->latest()) print_diagnostic(diagnostic);
  FLEXI_TRY(request.inputs, std::move(inputs));
  return options.calls ? preview_with_calls(settings, request) : preview(settings.actions, request);
}

/// The server has the message. The steps are those of the local configuration, which may have been corrected since the
/// server read it.
int try_retained(const Target& target, const Settings& settings, const TryOptions& options) {
  json::object body{{"action", options.action}, {"id", options.id}};
  if (!options.steps.empty()) body["steps"] = json::value_from(options.steps);
  else if (settings.actions.contains(options.action))
    body["steps"] = json::value_from(settings.actions.at(options.action).steps);
  if (!options.answer.empty()) body["answer"] = options.answer;
  return with_answer(target, {.method = "POST", .url = "/flows/try", .body = json::serialize(body)},
                     [&](const Envelope& answer) {
                       return show_preview(answer.body.at("data").as_object(), options, target.json);
                     });
}

int try_action(Commands& commands, TryOptions options) {
  const bool is_test = !options.input.is_live && (commands.target.json || !options.expect.empty());
  if (options.input.limit == 0) options.input.limit = is_test ? 100'000 : TryInput().limit;
  return commands.with_settings([&](const Settings& settings) {
    if (!options.id.empty()) return try_retained(commands.reached(), settings, options);
    const auto result = preview_locally(settings, options);
    return result ? show_preview(json::parse(result.value()).as_object(), options, commands.target.json)
                  : report(result.error());
  });
}

int list_functions(bool as_page) {
  if (as_page) std::cout << expressions::function_reference();
  for (const auto* group : expressions::function_groups()) {
    if (as_page || group->title.empty()) continue;
    std::cout << group->title << "\n";
    for (const auto& function : group->functions)
      std::cout << "  " << function.signature << "\n      " << function.summary << "\n      " << function.example
                << " → " << function.result << "\n";
  }
  return exit_ok;
}

}  // namespace

void add_try(Commands& commands) {
  auto& options = commands.keep(TryOptions{.input = {.limit = 0}});
  auto& input = options.input;
  auto& command = commands.add(
      commands.app, "try", "Preview the output of an action, without delivering it",
      [&] { return try_action(commands, options); }, kOther);
  command.add_option("action", options.action, "A configured action")->required();
  auto* file =
      command.add_option("file", input.file,
                         "One message, or several as the action's source has them; - (the default) is standard input");
  auto* live = command.add_flag("--live", input.is_live, "Peek at the action's sources instead")->excludes(file);
  auto* id = command.add_option("--id", options.id, "Take a message that a running server has retained instead")
                 ->excludes(file, live);
  command.add_flag("--whole", input.is_whole, "The file is one message, whatever it contains");
  command.add_option("--limit", input.limit,
                     "Maximum number of messages to read (default: 10; from a file with --expect or --json, 100000)");
  command.add_option("--key", input.key, "The messages' key")->excludes(id);
  command.add_option("--header", input.headers, "One of their headers")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false)
      ->excludes(id);
  command.add_option("--origin", input.origin, "A value of origin(), such as topic=house/kitchen")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false)
      ->excludes(id);
  command.add_option("--step", options.steps, "Use these steps instead of the configured ones")
      ->allow_extra_args(false);
  auto* answer =
      command.add_option("--answer", options.answer, "The response to use for every `call`")->type_name("JSON");
  command.add_flag("--call", options.calls, "Really call the services instead")->excludes(answer, id);
  command.add_option("--table", options.table, "The table of these rows, if the action is a sync job")->excludes(id);
  command.add_option("--to", options.destination, "Show only this destination");
  command
      .add_option("--expect", options.expect,
                  "Fail unless the results are those in this file: one message on each line, or the output of --json")
      ->type_name("FILE");
  command.add_option("--config", commands.flags.config_file,
                     "Configuration file (default: ./flexiconnect.toml if it exists; FLEXI_CONFIG)");
  commands.add_target(command);
  command.footer("Without --expect, it exits with 1 if a message fails or if none would be delivered.");

  auto& as_page = commands.keep<bool>();
  commands
      .add(
          commands.app, "functions", "List the functions of expressions", [&] { return list_functions(as_page); },
          kOther)
      .add_flag("--page", as_page, "Print the tables of the reference page");
}

}  // namespace flexi::apps::cli
