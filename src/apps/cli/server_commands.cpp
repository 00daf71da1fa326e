// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <iostream>

#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

int alerts(const Target& target, bool attempt) {
  HttpCall request;
  request.method = attempt ? "POST" : "GET";
  request.url = attempt ? "/system/alerts/try" : "/system/alerts";
  auto answer = exchange(target, request);
  if (!answer) return report(answer.error());
  if (answer.value().failed()) return refused(answer.value());
  const auto* data = answer.value().body.if_contains("data");
  const json::array all = data && data->is_array() ? data->as_array() : json::array();
  if (target.json) std::cout << json::serialize(all) << "\n";
  bool taken = true;
  for (auto& element : all) {
    const auto& one = element.as_object();
    if (attempt) taken = taken && one.at("taken").as_bool();
    if (target.json) continue;
    if (attempt)
      std::cout << printable(text(one, "to")) << "  "
                << (one.at("taken").as_bool() ? "taken" : printable(text(one, "because"))) << "\n";
    else
      std::cout << text(one, "at") << "  " << (one.at("over").as_bool() ? "over  " : "") << printable(text(one, "text"))
                << "\n";
  }
  if (attempt && all.empty()) std::cerr << "flexiconnect: " << answer.value().message() << "\n";
  return taken && !(attempt && all.empty()) ? exit_ok : exit_refused;
}

int reload(const Target& target) {
  HttpCall request;
  request.method = "POST";
  request.url = "/system/reload";
  auto answer = exchange(target, request);
  if (!answer) return report(answer.error());
  if (answer.value().failed()) return refused(answer.value());
  auto changes = data_of(answer.value());
  if (!changes) return report(changes.error());
  const auto is_empty = [](const auto& kind) { return kind.value().as_array().empty(); };
  if (target.json) std::cout << json::serialize(changes.value()) << "\n";
  else if (std::ranges::all_of(changes.value(), is_empty)) std::cerr << "reloaded; no flow has changed\n";
  else
    for (auto& [what, names] : changes.value())
      for (auto& name : names.as_array())
        std::cout << printable(what == "notes" ? "note" : what) << "  " << printable(std::string(name.as_string()))
                  << "\n";
  return exit_ok;
}

}  // namespace flexi::apps::cli
