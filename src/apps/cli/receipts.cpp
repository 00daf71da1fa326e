// SPDX-License-Identifier: Apache-2.0
#include <boost/json.hpp>
#include <iostream>

#include "apps/cli/fitted_table.hpp"
#include "apps/cli/labels.hpp"
#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

/// Every command calls a message that has not been delivered yet "waiting".
std::string receipt_state(const json::object& receipt) {
  const auto state = text(receipt, "state");
  return state == "queued" ? "waiting" : state;
}

void print_receipt(const json::object& data) {
  std::cout << printable(text(data, "id")) << "  " << receipt_state(data)
            << (data.contains("where") ? "  (" + text(data, "where") + ")" : "") << "\n";
  for (auto* key : {"action", "input", "reason", "accepted_at", "at", "attempts", "duplicates", "trace_id"})
    if (data.contains(key)) std::cout << "  " << key << ": " << printable(text(data, key)) << "\n";
  if (auto* destinations = data.if_contains("destinations"))
    for (auto& element : destinations->as_array()) {
      const auto& one = element.as_object();
      std::cout << "  " << printable(shown_label(text(one, "destination"))) << "  " << receipt_state(one) << "  "
                << text(one, "at") << "  failed " << text(one, "attempts") << " times";
      std::cout << (one.contains("reason") ? "  " + printable(text(one, "reason")) : "") << "\n";
      for (auto& output : list(one, "outputs")) std::cout << "    output " << printable(output.as_string()) << "\n";
    }
  if (auto* left_out = data.if_contains("refused"))
    for (auto& element : left_out->as_array()) {
      const auto& one = element.as_object();
      std::cout << "  " << printable(text(one, "address"))
                << (text(one, "waiting") == "true" ? " waits: " : " did not receive it: ")
                << printable(text(one, "answer")) << "\n";
    }
  if (auto* hops = data.if_contains("hops"))
    for (auto& hop : hops->as_array())
      std::cout << "  " << text(hop.as_object(), "time") << "  " << printable(text(hop.as_object(), "at")) << "\n";
  if (text(data, "state") == "dead_lettered")
    std::cerr << "To see its dead letter, run `flexiconnect dlq list`; `dlq replay` sends one again.\n";
  if (auto* missing = data.if_contains("not_asked"))
    std::cerr << "flexiconnect: some services could not be queried: " << json::serialize(*missing) << "\n";
}

/// Empty if it cannot be read, as with a key that covers only the ledger.
json::object system_or_nothing(const Target& target) {
  const auto answer = exchange(target, {.url = "/system"});
  if (!answer || answer.value().failed()) return {};
  const auto data = data_of(answer.value());
  return data ? data.value() : json::object();
}

FittedRow ledger_row(const std::string& name, const json::object& line, const json::object& system) {
  FittedRow row{name, {shown_way(text(line, "way"), system)}};
  for (const auto* column : {"accepted", "stored", "in_flight", "dead_lettered", "unaccounted"})
    row.cells.push_back(text(line, column));
  for (const auto* rare : {"discarded", "expired", "duplicates", "redelivered", "filtered"})
    if (line.contains(rare) && text(line, rare) != "0")
      row.details += (row.details.empty() ? "" : ", ") + text(line, rare) + " " + rare;
  return row;
}

void print_ledger(const json::object& data, const json::object& system) {
  std::vector<FittedRow> rows{{"action", {"way", "accepted", "stored", "waiting", "dead", "unaccounted"}}};
  for (const auto& line : list(data, "lines"))
    rows.push_back(ledger_row(shown_label(text(line.as_object(), "action")), line.as_object(), system));
  rows.push_back(ledger_row("all", data, system));
  print_table(std::move(rows), TableLayout::of_output(TableLayout::Overflow::wrap));
}

int judge_ledger(const json::object& data) {
  if (auto& missing = data.at("not_asked").as_array(); !missing.empty())
    std::cerr << "flexiconnect: some services could not be queried: " << json::serialize(missing) << "\n";
  if (data.at("moving").as_bool()) std::cerr << "flexiconnect: the counts changed while they were being read\n";
  return data.at("adds_up").as_bool() || data.at("moving").as_bool() ? exit_ok : exit_refused;
}

}  // namespace

int receipt(const Target& target, const std::string& id, const std::string& action) {
  const auto url = "/receipts/" + percent_encode(id) + (action.empty() ? "" : "?action=" + percent_encode(action));
  const auto is_unknown = [](const json::object& data) { return text(data, "state") == "unknown"; };
  const auto print = [&](const json::object& data) {
    print_receipt(data);
    if (is_unknown(data) && !id.starts_with('~'))
      std::cerr << "If an API key has sent it with this idempotency key, ask for '~key:NAME~" << printable(id)
                << "'.\n";
  };
  return show_data(target, url, print,
                   [&](const json::object& data) { return is_unknown(data) ? exit_refused : exit_ok; });
}

int ledger(const Target& target) {
  const auto print = [&target](const json::object& data) { print_ledger(data, system_or_nothing(target)); };
  return show_data(target, "/ledger", print, judge_ledger);
}

}  // namespace flexi::apps::cli
