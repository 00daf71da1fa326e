// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/flow_view.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iostream>
#include <utility>
#include <vector>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/labels.hpp"
#include "apps/cli/screen.hpp"
#include "apps/cli/table.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/client/exchange.hpp"
#include "core/timestamp.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

constexpr const char* kNoFlows =
    "no flows: add an action with `to` or `from`; `flexiconnect init` writes one\n"
    "`flexiconnect status` shows log entries, mails and calls that wait for a service\n";

std::string rate_text(const json::object& row) {
  if (!row.contains("per_second")) return "";
  const auto rate = row.at("per_second").to_number<double>();
  const auto tenths = std::llround(rate * 10);
  return std::to_string(tenths / 10) + (rate < 10 && tenths % 10 != 0 ? "." + std::to_string(tenths % 10) : "");
}

std::int64_t figure_of(const json::object& row, const char* name) {
  return row.contains(name) ? row.at(name).to_number<std::int64_t>() : 0;
}

std::string age_text(const json::object& row, const char* name) {
  const auto seconds = figure_of(row, name);
  if (seconds == 0) return row.contains(name) ? "-" : "";
  if (seconds < 120) return std::to_string(seconds) + "s";
  return seconds < 7200 ? std::to_string(seconds / 60) + "m" : std::to_string(seconds / 3600) + "h";
}

Tone tone_of_state(const std::string& state) {
  if (state == "failing" || state == "full") return Tone::bad;
  if (state == "ok" || state == "following") return Tone::good;
  return state == "ended" || state == "copying" ? Tone::plain : Tone::warning;
}

void add_detail(FittedRow& row, const std::string& detail) {
  if (!detail.empty()) row.details += (row.details.empty() ? "" : "; ") + detail;
}

FittedRow flow_heading() { return {"      LABEL", {"STATE", "RATE/S", "WAITING", "OLDEST", "DEAD", "OWNER"}}; }

FittedRow source_row(const json::object& source) {
  const auto state = text(source, "state") == "read" ? "ok" : text(source, "state");
  const auto lag = source.contains("lag_bytes") ? text(source, "lag_bytes") + " B" : text(source, "lag");
  FittedRow row{"from  " + shown_label(text(source, "label")),
                {state, rate_text(source), lag, age_text(source, "lag_seconds"), "", text(source, "owner")},
                text(source, "because"),
                tone_of_state(state)};
  if (source.contains("retained_bytes"))
    add_detail(row, std::to_string(figure_of(source, "retained_bytes") >> 20) + " MiB of WAL retained");
  if (source.contains("last_loss")) {
    add_detail(row, "lost messages at " + text(source, "last_loss_at") + ": " + text(source, "last_loss"));
    // A loss is stored permanently, but counts as trouble only for a day.
    const auto at = core::parse_rfc3339(text(source, "last_loss_at"));
    if (at && std::chrono::system_clock::now() - at.value() < std::chrono::hours(24))
      row.tone = std::max(row.tone, Tone::warning);
  }
  add_detail(row, text(source, "position"));
  return row;
}

void add_job_details(FittedRow& row, const json::object& job) {
  const auto time = [&job](const char* name) { return text(job, name).substr(0, 19) + "Z"; };
  const auto result = text(job, "last_result");
  const bool has_failed = text(job, "last_run_failed") == "true";
  if (has_failed && !row.details.contains(result)) add_detail(row, "the last run failed: " + result);
  if (!job.contains("last_success_at")) add_detail(row, "no success yet");
  else add_detail(row, "last success " + time("last_success_at") + (has_failed ? "" : " (" + result + ")"));
  if (job.contains("next_run_at")) add_detail(row, "next run " + time("next_run_at"));
}

FittedRow destination_row(const json::object& destination) {
  const auto state = text(destination, "state");
  FittedRow row{"to    " + shown_label(text(destination, "label")),
                {state, rate_text(destination), text(destination, "pending"), age_text(destination, "oldest_seconds"),
                 text(destination, "dead_letters"), text(destination, "owner")},
                text(destination, "because"),
                tone_of_state(state)};
  const auto* job = destination.if_contains("job");
  // Those of a job are its failed runs, and its state tells whether a later one has succeeded.
  if (figure_of(destination, "dead_letters") > 0 && !job) row.tone = std::max(row.tone, Tone::warning);
  if (job) add_job_details(row, job->as_object());
  if (row.details.empty() && destination.contains("last_error"))
    row.details = "last error: " + text(destination, "last_error");
  if (figure_of(destination, "delayed") > 0) add_detail(row, text(destination, "delayed") + " delayed");
  return row;
}

FittedRow table_progress_row(const json::object& table) {
  const auto state = text(table, "state");
  const bool has_estimate = state != "following" && figure_of(table, "estimated_rows") > 0;
  const auto total = has_estimate ? " of about " + text(table, "estimated_rows") : "";
  const auto* rows = figure_of(table, has_estimate ? "estimated_rows" : "copied_rows") == 1 ? " row" : " rows";
  const auto* changes = figure_of(table, "changes") == 1 ? " change" : " changes";
  return {"table " + text(table, "name"),
          {state},
          text(table, "copied_rows") + total + rows + " and " + text(table, "changes") + changes + " read",
          state == "waiting" ? Tone::plain : tone_of_state(state)};
}

/// The rows about a flow's input as a whole.
std::vector<FittedRow> input_rows(const json::object& flow) {
  std::vector<FittedRow> rows;
  if (flow.contains("last_refusal")) {
    const std::string state = text(flow, "refusing") == "true" ? "refusing" : "ok";
    rows.push_back({"calls " + text(flow, "action"),
                    {state},
                    text(flow, "refused") + " refused; last: " + text(flow, "last_refusal"),
                    tone_of_state(state)});
  }
  if (text(flow, "full") == "true") {
    const std::string cause =
        flow.contains("disk_full") ? "the data folder's disk is nearly full" : "its quota is full";
    rows.push_back({"flow  " + text(flow, "action"), {"full"}, cause + ", so it takes no input", Tone::bad});
  }
  return rows;
}

struct FlowRows {
  /// @param has_all_tables false: only those that are being copied or fail
  FlowRows(const json::object& flow, bool has_all_tables) : rows(input_rows(flow)) {
    for (const auto& source : list(flow, "sources")) {
      rows.push_back(source_row(source.as_object()));
      for (const auto& table : list(source.as_object(), "tables")) {
        const auto state = text(table.as_object(), "state");
        if (has_all_tables || state == "copying" || state == "failing")
          rows.push_back(table_progress_row(table.as_object()));
      }
    }
    auto destinations = list(flow, "destinations");
    std::stable_partition(destinations.begin(), destinations.end(), [](const json::value& each) {
      return text(each.as_object(), "destination") == "steps";
    });
    for (const auto& destination : destinations) {
      rows.push_back(destination_row(destination.as_object()));
      is_moving |= rate_text(destination.as_object()) != "0" || figure_of(destination.as_object(), "pending") > 0;
    }
    for (const auto& row : rows) worst = std::max(worst, row.tone);
  }

  std::vector<FittedRow> rows;
  Tone worst = Tone::good;
  bool is_moving = false;
};

struct FlowTable {
  FlowTable(const json::array& flows, bool has_all_tables) {
    std::vector<FlowRows> sorted;
    for (const auto& flow : flows) sorted.emplace_back(flow.as_object(), has_all_tables);
    std::ranges::stable_sort(sorted, std::greater(), [](const FlowRows& flow) {
      return std::pair(flow.worst, flow.is_moving);
    });
    for (const auto& flow : sorted) rows.insert(rows.end(), flow.rows.begin(), flow.rows.end());
    const auto troubled = std::ranges::count_if(sorted, [](auto& flow) { return flow.worst > Tone::good; });
    summary = "flows: " + std::to_string(flows.size()) + ", in trouble: " + std::to_string(troubled);
  }

  std::vector<FittedRow> rows{flow_heading()};
  std::string summary;
};

}  // namespace

void print_flow_table(const json::array& flows, const TableLayout& layout) {
  if (flows.empty()) {
    std::cout << kNoFlows;
    return;
  }
  const FlowTable table(flows, true);
  print_table(table.rows, layout);
  if (layout.overflow == TableLayout::Overflow::keep) return;
  for (const auto& flow : flows)
    for (const auto& diagnostic : read_diagnostics(flow.as_object()))
      std::cout << wrap_words(printable(naming_its_action(diagnostic).line()), 0, layout.columns);
  std::cout << table.summary << "\n";
}

std::string flow_screen(const std::string& url, const json::array& flows) {
  const auto layout = TableLayout::of_output(TableLayout::Overflow::shorten);
  const FlowTable table(flows, false);
  auto screen = "\x1b[H\x1b[2J" + format_table({{table.summary + "  " + url + "  (q quits)"}}, layout.columns);
  if (flows.empty()) return screen + kNoFlows;
  const auto rows = fit_table(table.rows, layout);
  auto room = std::max<std::size_t>(Screen::size().rows, 4) - 2;  // less the title and the cursor's line
  for (std::size_t shown = 0; shown < rows.size(); ++shown) {
    const auto lines = static_cast<std::size_t>(std::ranges::count(rows[shown], '\n'));
    if (lines + (shown + 1 < rows.size() ? 1 : 0) > room) {
      const auto rest = std::to_string(rows.size() - shown) + " more rows: `flexiconnect flows` shows all";
      return screen + format_table({{rest}}, layout.columns);
    }
    screen += rows[shown];
    room -= lines;
  }
  return screen;
}

void print_endpoint_table(const json::array& sources, const json::array& destinations) {
  std::vector<FittedRow> rows{flow_heading()};
  for (const auto& element : sources) {
    const auto& source = element.as_object();
    rows.push_back(source_row(source));
    add_detail(rows.back(), text(source, "taken") + " read, " + counted(figure_of(source, "duplicates"), "duplicate"));
  }
  for (const auto& destination : destinations) {
    rows.push_back(destination_row(destination.as_object()));
    add_detail(rows.back(), text(destination.as_object(), "delivered") + " delivered");
  }
  if (rows.size() > 1) print_table(std::move(rows), TableLayout::of_list());
}

}  // namespace flexi::apps::cli
