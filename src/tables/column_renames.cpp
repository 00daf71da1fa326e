// SPDX-License-Identifier: Apache-2.0
#include "tables/column_renames.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"

namespace flexi::tables {

namespace {

bool has_column_named(const Schema& schema, std::string_view name) {
  return std::ranges::any_of(schema.columns, [wanted = runtime::in_lower_case(name)](auto& column) {
    return runtime::in_lower_case(column.name) == wanted;
  });
}

}  // namespace

bool may_be_renumbered(const Column& former, const Schema& now, const std::function<bool(std::string_view)>& exists) {
  const auto same = std::ranges::find(now.columns, former.number, &Column::number);
  return has_column_named(now, former.name) || (same != now.columns.end() && exists(same->name));
}

std::vector<std::pair<std::string, std::string>> plan_renames(Schema& before, const Schema& now, bool is_cleared,
                                                              const std::function<bool(std::string_view)>& exists) {
  std::vector<std::pair<std::string, std::string>> renames;
  for (auto& column : before.columns) {
    if (column.number == 0 || !exists(column.name)) continue;
    const auto same = std::ranges::find(now.columns, column.number, &Column::number);
    const bool is_dropped = same == now.columns.end(), is_name_used = has_column_named(now, column.name);
    if (is_dropped ? !is_name_used : same->name == column.name) continue;
    if (is_cleared && may_be_renumbered(column, now, exists)) continue;
    auto name = is_dropped ? column.name + "_dropped" : same->name;
    for (int number = 2; is_dropped && (exists(name) || has_column_named(now, name)); ++number)
      name = column.name + "_dropped" + std::to_string(number);
    renames.emplace_back(std::exchange(column.name, name), name);
  }
  return renames;
}

Schema with_dropped_columns(Schema now, const Schema& before) {
  now.objects.clear();
  for (const auto& column : before.columns)
    if (column.number != 0 && !has_column_named(now, column.name))
      now.columns.push_back({.name = column.name, .number = -1});
  return now;
}

}  // namespace flexi::tables
