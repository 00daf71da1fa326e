// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/read/scope.hpp"

#include <algorithm>

namespace flexi::connectors::mongodb {

using core::Result;

bool Scope::contains(std::string_view name) const {
  return collection.empty() ? !name.empty() && !is_internal_collection(name) && selection.contains("", name)
                            : name == collection;
}

std::vector<std::string> Scope::names() const {
  auto names = collection.empty() ? selection.included() : std::vector{collection};
  std::erase_if(names, [this](auto& name) {
    return collection.empty() && (tables::Selection::is_pattern(name) || !contains(name));
  });
  return names;
}

Result<Collections> Scope::list(Connection& connection, const Address& address) const {
  FLEXI_TRY(auto all, list_collections(connection, collection));
  for (const auto& name : names())
    if (const auto found = all.find(name); found != all.end() && !found->second.is_ordinary())
      return core::invalid_argument(address.name_of(name) + " is a " + found->second.type +
                                    ", which has no change stream and no index of _id: name a collection");
  std::erase_if(all, [this](auto& each) { return !each.second.is_ordinary() || !contains(each.first); });
  return all;
}

Result<core::SourcePlan> Scope::plan(Connection& connection) const {
  FLEXI_TRY(const auto all, list_collections(connection, collection));
  core::SourcePlan plan;
  std::map<std::string, std::string> left_out;
  for (const auto& [name, info] : all) {
    if (!contains(name)) continue;
    if (!info.is_ordinary() || info.options.view()["capped"].integer() != 0) {
      auto& list = left_out[info.is_ordinary()    ? "size limits of capped collections"
                            : info.type == "view" ? "views"
                                                  : "time series"];
      list.append(list.empty() ? "" : ", ").append(name);
    }
    if (!info.is_ordinary()) continue;
    FLEXI_TRY(const auto documents, estimate_documents(connection, name));
    plan.tables.push_back({.name = name, .estimated_rows = documents});
  }
  for (const auto& [kind, list] : left_out) plan.not_copied.push_back(kind + ": " + list);
  return plan;
}

}  // namespace flexi::connectors::mongodb
