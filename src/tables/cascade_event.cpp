// SPDX-License-Identifier: Apache-2.0
#include "tables/cascade_event.hpp"

#include <boost/json.hpp>
#include <stdexcept>
#include <tuple>

namespace flexi::tables {

namespace json = boost::json;

namespace {

using CascadeTexts = std::vector<std::string>;
using StoredAction = std::tuple<int, std::string, CascadeTexts, std::string, CascadeTexts>;

}  // namespace

std::string CascadePlan::str() const {
  std::vector<StoredAction> stored;
  for (const auto& each : actions)
    stored.emplace_back(static_cast<int>(each.kind), each.table, each.columns, each.parent, each.parent_columns);
  return json::serialize(json::object{{"actions", json::value_from(stored)}});
}

core::Result<CascadePlan> CascadePlan::parse(std::string_view text) try {
  CascadePlan plan;
  for (const auto& [kind, table, columns, parent, parent_columns] :
       json::value_to<std::vector<StoredAction>>(json::parse(text).at("actions")))
    plan.actions.push_back({static_cast<CascadeAction::Kind>(kind), table, columns, parent, parent_columns});
  if (plan.actions.empty()) throw std::invalid_argument("it has no action");
  return plan;
} catch (const std::exception& exception) {
  return core::internal("a stored cascade is damaged", exception.what());
}

std::string CascadeEvent::str() const {
  return json::serialize(json::object{
      {"control", "cascade"}, {"before", json::value_from(before)}, {"after", json::value_from(after)}});
}

core::Result<CascadeEvent> CascadeEvent::parse(std::string_view value) try {
  const auto object = json::parse(value);
  return CascadeEvent{.before = json::value_to<CascadeTexts>(object.at("before")),
                      .after = json::value_to<CascadeTexts>(object.at("after"))};
} catch (const std::exception& exception) {
  return core::internal("a stored cascade is damaged", exception.what());
}

}  // namespace flexi::tables
