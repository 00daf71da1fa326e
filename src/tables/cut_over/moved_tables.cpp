// SPDX-License-Identifier: Apache-2.0
#include "tables/cut_over/moved_tables.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "tables/cut_over/change_watch.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::tables {

namespace {

core::Result<std::set<std::string>> names_with_style(Database& mirror,
                                                     const std::function<bool(const TableStyle&)>& is_wanted) {
  FLEXI_TRY(const auto entries, mirror.mirrored_tables());
  std::set<std::string> names;
  for (const auto& entry : entries)
    if (is_wanted(TableStyle::stored_in(entry))) names.insert(display_name(entry.schema, entry.table));
  return names;
}

}  // namespace

core::Result<MovedTables> MovedTables::of(Database& source, Database& mirror, const Selection& selection) {
  MovedTables moved{.source = {source}, .mirror = {mirror}, .selection = selection};
  FLEXI_TRY(auto tables, tables_in(source, selection));
  for (auto& table : tables) {
    FLEXI_TRY(auto counterpart, mirror.mirror_of(table));
    if (!counterpart) continue;
    moved.source.tables.push_back(std::move(table));
    moved.mirror.tables.push_back(std::move(*counterpart));
  }
  return moved;
}

core::Result<std::set<std::string>> MovedTables::adopted_names() const {
  return names_with_style(mirror.database, &TableStyle::is_adopted);
}

core::Result<std::set<std::string>> MovedTables::names_with_own_definitions() const {
  const auto is_own = [](const TableStyle& style) { return style.is_adopted && !style.has_chosen_types; };
  return names_with_style(mirror.database, is_own);
}

core::Result<bool> MovedTables::has_derived_tables() const {
  FLEXI_TRY(const auto own, names_with_own_definitions());
  for (std::size_t i = 0; i < size(); ++i)
    if (source.tables[i].engine != mirror.tables[i].engine && !own.contains(source.name(i))) return true;
  return false;
}

std::string listed(const std::vector<std::string>& names) {
  constexpr std::size_t kMaxNames = 40;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kMaxNames); ++i) text.append(i == 0 ? "" : ", ").append(names[i]);
  if (names.size() > kMaxNames) text += " and " + std::to_string(names.size() - kMaxNames) + " more";
  return text;
}

}  // namespace flexi::tables
