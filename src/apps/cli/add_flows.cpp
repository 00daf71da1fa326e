// SPDX-License-Identifier: Apache-2.0
#include <boost/json/serialize.hpp>
#include <iostream>

#include "apps/cli/commands.hpp"
#include "apps/cli/flow_view.hpp"
#include "apps/cli/labels.hpp"
#include "apps/cli/table.hpp"
#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

constexpr std::chrono::milliseconds kBacklogRequestTime(20'000);

struct FlowArguments {
  std::string label{}, to{}, from{};
  bool fresh = false, yes = false, new_ids = false;
  std::vector<std::string> tables{};
};

int list_endpoints(const Target& target, const std::string& what) {
  return with_answer(target, {.url = "/" + what}, [&](const Envelope& answer) {
    const auto& rows = list(answer.body, "data");
    if (target.json) {
      std::cout << json::serialize(rows) << "\n";
      return exit_ok;
    }
    if (what == "sources") print_endpoint_table(rows, {});
    else print_endpoint_table({}, rows);
    if (rows.empty()) std::cerr << "no " << what << "\n";
    return exit_ok;
  });
}

/// Repeats the request until the backlog is empty.
/// @param verb "reassign" or "discard"
int empty_backlog(const Target& target, const std::string& verb, const json::object& parameters) {
  HttpCall request{.method = "POST", .url = "/backlogs/" + verb};
  request.body = json::serialize(parameters);
  request.headers.push_back("X-Flexi-Timeout-Ms: " + std::to_string(kBacklogRequestTime.count()));
  request.timeout = kBacklogRequestTime + std::chrono::seconds(2);
  const auto outcome = verb + "ed";
  std::int64_t messages = 0;
  for (bool more = true; more;) {
    const int code = with_answer(target, request, [&](const Envelope& answer) -> int {
      const auto data = data_of(answer);
      if (!data) return report(data.error());
      if (auto* count = data.value().if_contains("messages"); count && count->is_int64()) messages += count->as_int64();
      more = text(data.value(), "more") == "true";
      return exit_ok;
    });
    if (code != exit_ok) return code;
    if (more) std::cerr << messages << " " << outcome << " so far\n";
  }
  if (target.json) std::cout << json::serialize(json::object{{outcome, messages}}) << "\n";
  else std::cout << messages << " " << outcome << "\n";
  return exit_ok;
}

int discard_parked(const Target& target, const FlowArguments& arguments) {
  if (!arguments.yes && !ask_yes_or_no("Permanently discard the backlog of " + arguments.label + "?", true))
    return report(core::cancelled("nothing was discarded"));
  return empty_backlog(target, "discard", json::object{{"label", stored_label(arguments.label)}});
}

int resume_waiting(const Target& target, const FlowArguments& arguments) {
  if (arguments.from.empty() != arguments.fresh) {
    std::cerr << "flexiconnect: give either --from OLD_LABEL or --fresh\n";
    return exit_usage;
  }
  HttpCall request{.method = "POST", .url = "/sources/resume"};
  request.body = json::serialize(json::object{
      {"label", stored_label(arguments.label)}, {"from", stored_label(arguments.from)}, {"fresh", arguments.fresh}});
  return with_answer(target, std::move(request), [&](const Envelope& answer) {
    std::cout << (target.json ? json::serialize(answer.body) : answer.message()) << "\n";
    return exit_ok;
  });
}

int reset_position(const Target& target, const FlowArguments& arguments) {
  const auto what = arguments.tables.empty() ? arguments.label + " again from its beginning"
                                             : "these tables of " + arguments.label + " again";
  if (!arguments.yes && !ask_yes_or_no("Read " + what + ", for all destinations of its action?", false))
    return report(core::cancelled("nothing was reset; --yes confirms"));
  json::object parameters{{"label", stored_label(arguments.label)}, {"new_ids", arguments.new_ids}};
  if (!arguments.tables.empty()) parameters["tables"] = json::array(arguments.tables.begin(), arguments.tables.end());
  HttpCall request{.method = "POST", .url = "/sources/reset", .body = json::serialize(parameters)};
  return with_answer(target, std::move(request), [&](const Envelope& answer) {
    std::cout << (target.json ? json::serialize(answer.body) : answer.message()) << "\n";
    return exit_ok;
  });
}

void add_backlog(Commands& commands, FlowArguments& arguments) {
  auto& parent =
      commands.add(commands.app, "backlog", "Reassign or discard the backlog of a removed destination", nullptr, kAsk);
  parent.require_subcommand(1);
  commands.add_target(commands.add(parent, "list", "Show only the destinations of `flows`, with their totals", [&] {
    return list_endpoints(commands.reached(), "backlogs");
  }));
  auto& reassign = commands.add(parent, "reassign", "Append a parked backlog to a configured destination", [&] {
    return empty_backlog(commands.reached(), "reassign",
                         json::object{{"label", stored_label(arguments.label)}, {"to", stored_label(arguments.to)}});
  });
  auto& discard = commands.add(parent, "discard", "Delete the waiting and delayed messages of a parked backlog", [&] {
    return discard_parked(commands.reached(), arguments);
  });
  for (auto* command : {&reassign, &discard}) {
    command->add_option("label", arguments.label, "The parked backlog, as listed: orders@erp")->required();
    commands.add_target(*command);
  }
  reassign.add_option("to_label", arguments.to, "The destination that receives it")->required();
  discard.add_flag("-y,--yes", arguments.yes, "Don't ask on a terminal");
}

void add_sources(Commands& commands, FlowArguments& arguments) {
  auto& parent =
      commands.add(commands.app, "sources", "Read a source again, or start one that has changed", nullptr, kAsk);
  parent.require_subcommand(1);
  commands.add_target(commands.add(parent, "list", "Show only the sources of `flows`, with their totals", [&] {
    return list_endpoints(commands.reached(), "sources");
  }));
  auto& resume = commands.add(parent, "resume", "Start a source that is waiting because it may replace a former one",
                              [&] { return resume_waiting(commands.reached(), arguments); });
  resume.add_option("label", arguments.label, "The waiting source, as listed: orders@shop")->required();
  resume.add_option("--from", arguments.from, "Continue at the position of this former source");
  resume.add_flag("--fresh", arguments.fresh, "Start as a new source");
  commands.add_target(resume);
  auto& reset = commands.add(parent, "reset", "Read a source again from its beginning", [&] {
    return reset_position(commands.reached(), arguments);
  });
  reset.add_option("label", arguments.label, "The source, as listed: orders@shop")->required();
  reset.add_flag("--new-ids", arguments.new_ids,
                 "Give its messages new ids, so that destinations that have them store them again");
  reset
      .add_option("--table", arguments.tables, "Of a change source: take a new snapshot of only this table; repeatable")
      ->allow_extra_args(false);
  reset.add_flag("-y,--yes", arguments.yes, "Don't ask; required without a terminal");
  commands.add_target(reset);
}

}  // namespace

void add_flows(Commands& commands) {
  auto& arguments = commands.keep<FlowArguments>();
  add_backlog(commands, arguments);
  add_sources(commands, arguments);
}

}  // namespace flexi::apps::cli
