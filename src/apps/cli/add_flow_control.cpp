// SPDX-License-Identifier: Apache-2.0
// The commands `flows` and `top`.
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <cmath>
#include <iostream>
#include <thread>

#include "apps/cli/commands.hpp"
#include "apps/cli/exchange.hpp"
#include "apps/cli/table.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

struct TopOptions {
  bool once = false;
  double interval_seconds = 1;
};

std::string rate_text(const json::object& row) {
  const auto rate = row.at("per_second").to_number<double>();
  const auto tenths = std::llround(rate * 10);
  return std::to_string(tenths / 10) + (rate < 10 && tenths % 10 != 0 ? "." + std::to_string(tenths % 10) : "");
}

std::string age_text(std::int64_t seconds) {
  if (seconds == 0) return "";
  return seconds < 120 ? std::to_string(seconds) + "s" : seconds < 7200 ? std::to_string(seconds / 60) + "m" : std::to_string(seconds / 3600) + "h";
}

std::string overview_table(const json::array& flows, std::size_t width) {
  if (flows.empty()) return "no flows: add an action with `to` or `from` (docs/guides/flows.md)\n";
  std::vector<std::vector<std::string>> rows{{"", "LABEL", "STATE", "RATE/S", "BACKLOG", "OLDEST", "DEAD", "OWNER", "DETAILS"}};
  for (const auto& element : flows) {
    const auto& flow = element.as_object();
    if (flow.contains("last_refusal"))
      rows.push_back({"calls", text(flow, "action"), text(flow, "refusing") == "true" ? "refusing" : "ok", "", "", "", "", "",
                      text(flow, "refused") + " refused; last: " + text(flow, "last_refusal")});
    for (const auto& source : list(flow, "sources")) {
      const auto& row = source.as_object();
      const auto lag = row.contains("lag_bytes") ? text(row, "lag_bytes") + " B" : text(row, "lag");
      const auto state = text(flow, "full") == "true" && text(row, "state") == "read" ? "quota full" : text(row, "state");
      auto details = text(row, row.contains("because") ? "because" : "position");
      if (row.contains("retained_bytes")) details += " (" + std::to_string(row.at("retained_bytes").to_number<std::int64_t>() >> 20) + " MiB of WAL retained)";
      rows.push_back({"from", text(row, "label"), state, rate_text(row), lag, "", "", text(row, "owner"), details});
    }
    for (const auto& destination : list(flow, "destinations")) {
      const auto& row = destination.as_object();
      const auto details = row.contains("because") ? text(row, "because") : row.contains("last_error") ? "last error: " + text(row, "last_error") : "";
      rows.push_back({"to", text(row, "label"), text(row, "state"), rate_text(row), text(row, "pending"),
                      age_text(row.at("oldest_seconds").to_number<std::int64_t>()), text(row, "dead_letters"), text(row, "owner"), details});
    }
  }
  if (std::all_of(rows.begin() + 1, rows.end(), [](auto& row) { return row.end()[-2].empty(); }))
    for (auto& row : rows) row.erase(row.end() - 2);  // only a cluster has owners
  return format_table(rows, width);
}

int print_overview(const Target& target, bool redraws) {
  return with_answer(target, {.url = "/flows"}, [&](const Envelope& answer) {
    const auto& flows = list(answer.body, "data");
    if (target.json) std::cout << json::serialize(flows) << std::endl;
    else
      std::cout << (redraws ? "\x1b[H\x1b[2J" + target.url + "  (Ctrl-C ends)\n\n" : "") << overview_table(flows, redraws ? terminal_width() : 0) << std::flush;
    return exit_ok;
  });
}

/// On a terminal, it outlasts a restart of the server.
int run_top(const Target& target, const TopOptions& options) {
  if (options.once || ::isatty(STDOUT_FILENO) == 0) return print_overview(target, false);
  for (bool first = true;; first = false) {
    if (const int code = print_overview(target, !target.json); code != exit_ok && (first || code != exit_unreachable)) return code;
    std::this_thread::sleep_for(std::chrono::duration<double>(options.interval_seconds));
  }
}

int control_flow(const Target& target, const std::string& verb, const std::string& label) {
  HttpCall request{.method = "POST", .url = "/flows/" + verb, .body = json::serialize(json::object{{"label", label}})};
  return with_answer(target, std::move(request), [&](const Envelope& answer) {
    if (target.json) std::cout << json::serialize(answer.body) << "\n";
    for (const auto& each : target.json ? json::array() : list(answer.body, "data"))
      std::cout << answer.message() << "  " << printable(each.as_string()) << "\n";
    return exit_ok;
  });
}

}  // namespace

void add_flow_control(Commands& commands) {
  auto& parent = commands.add(commands.app, "flows", "Show, pause and resume flows", nullptr, kAsk);
  parent.require_subcommand(1);
  commands.add_target(commands.add(parent, "list", "Show each source and destination with its state, rate and backlog", [&] {
    return print_overview(commands.reached(), false);
  }));
  auto& label = commands.keep<std::string>();
  for (const auto& [verb, what] : {std::pair("pause", "Stop reading a source or delivering to a destination, also across restarts"),
                                   {"resume", "End a pause"},
                                   {"retry", "Try again now instead of waiting for the next attempt"}}) {
    auto& command = commands.add(parent, verb, what, [&, verb = verb] { return control_flow(commands.reached(), verb, label); });
    command.add_option("label", label, "A label as listed (orders@erp), or an action for all of its destinations")->required();
    commands.add_target(command);
  }

  auto& options = commands.keep<TopOptions>();
  auto& top = commands.add(
      commands.app, "top", "Watch the flows", [&] { return run_top(commands.reached(), options); }, kAsk);
  top.add_flag("--once", options.once, "Print once, as when the output is not a terminal");
  top.add_option("--interval", options.interval_seconds, "Seconds between updates")->capture_default_str()->check(CLI::Range(0.1, 3600.0));
  commands.add_target(top);
}

}  // namespace flexi::apps::cli
