// SPDX-License-Identifier: Apache-2.0
#include "tables/write/target_table.hpp"

#include <algorithm>
#include <utility>

namespace flexi::tables {

const TargetColumn* TableDefinition::find(std::string_view column) const {
  auto found = std::ranges::find(columns, column, &TargetColumn::name);
  if (found == columns.end())
    found = std::ranges::find(columns, fold(column), [this](auto& each) { return fold(each.name); });
  return found == columns.end() ? nullptr : &*found;
}

const TargetColumn* TableDefinition::find_similar(std::string_view field) const {
  if (const auto* column = find(field)) return column;
  std::string simple(field);
  std::ranges::replace(simple, ' ', '_');
  std::ranges::replace(simple, '-', '_');
  return find(simple);
}

core::Error Row::Cell::refusal(core::Error error) const {
  error.message = runtime::cell_problem(column->name, field.text, error.message);
  return error;
}

bool Row::has(const TargetColumn* column) const { return std::ranges::count(cells, column, &Cell::column) > 0; }

core::Result<void> Row::add(const TargetColumn& column, const runtime::JsonMember& field, Converter& converter) {
  auto value = converter.convert(field, column.rules);
  if (!value) return Cell{.column = &column, .field = field}.refusal(std::move(value).error());
  cells.push_back({&column, value.value(), field});
  return core::ok();
}

}  // namespace flexi::tables
