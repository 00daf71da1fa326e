// SPDX-License-Identifier: Apache-2.0
#include <boost/json.hpp>
#include <cstdio>
#include <iostream>

#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

void print_receipt(const json::object& data) {
  std::cout << printable(text(data, "id")) << "  " << text(data, "state")
            << (data.contains("where") ? "  (" + text(data, "where") + ")" : "") << "\n";
  for (auto* key : {"action", "input", "reason", "accepted_at", "at", "attempts", "duplicates", "trace_id"})
    if (data.contains(key)) std::cout << "  " << key << ": " << printable(text(data, key)) << "\n";
  if (auto* destinations = data.if_contains("destinations"))
    for (auto& element : destinations->as_array()) {
      const auto& one = element.as_object();
      std::cout << "  " << printable(text(one, "destination")) << "  " << text(one, "state") << "  " << text(one, "at")
                << "  failed " << text(one, "attempts") << " times";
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
  if (auto* missing = data.if_contains("not_asked"))
    std::cerr << "flexiconnect: some services could not be queried: " << json::serialize(*missing) << "\n";
}

void print_ledger(const json::object& data) {
  constexpr const char* kColumns[] = {"accepted",  "stored",      "dead_lettered", "discarded",   "expired",
                                      "in_flight", "unaccounted", "duplicates",    "redelivered", "filtered"};
  const auto print = [&](const std::string& action, const std::string& way, const json::object* line) {
    std::printf("%-16s %-7s", printable(action).c_str(), printable(way).c_str());
    for (auto* column : kColumns) std::printf(" %13s", line ? text(*line, column).c_str() : column);
    std::printf("\n");
  };
  print("action", "way", nullptr);
  for (auto& line : data.at("lines").as_array())
    print(text(line.as_object(), "action"), text(line.as_object(), "way"), &line.as_object());
  print("all", "", &data);
  std::fflush(stdout);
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
  return show_data(target, url, print_receipt,
                   [](const json::object& data) { return text(data, "state") == "unknown" ? exit_refused : exit_ok; });
}

int ledger(const Target& target) { return show_data(target, "/ledger", print_ledger, judge_ledger); }

}  // namespace flexi::apps::cli
