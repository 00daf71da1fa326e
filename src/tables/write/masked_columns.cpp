// SPDX-License-Identifier: Apache-2.0
#include "tables/write/masked_columns.hpp"

#include <algorithm>
#include <cstddef>

#include "rows/engine.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/structure/dialect.hpp"

namespace flexi::tables {

namespace {

std::string type_for_masks(const Column& column, const std::string& engine, MaskRoom room) {
  constexpr std::size_t kIndexableLength = 255;  // MySQL cannot index a whole TEXT
  const auto& native = column.native_type;
  const std::string name(dialect_of(engine).varying_text);
  auto type = rows::type_of(column, engine);
  if (type && type->kind == rows::Kind::list) type = rows::DataType(type->children.front());
  if (name.empty() || !type || type->kind != rows::Kind::text || type->length == 0) return native;
  const auto rest = native.substr(native.find(')') + 1);
  if (room == MaskRoom::unlimited) return name + rest;
  return name + "(" + std::to_string(std::max(type->length, kIndexableLength)) + ")" + rest;
}

}  // namespace

bool is_masked(const MaskedColumns& masked, const Schema& table, const std::string& column) {
  const auto is_masked_in = [&](const std::string& name) {
    return masked.contains(name) && find_column_rule(masked.at(name), column);
  };
  // PostgreSQL requires the parent's type.
  const auto is_masked_in_parent = [&](NativeObject object) {
    std::erase(object.name, '"');
    if (object.name.starts_with("public.")) object.name.erase(0, object.name.find('.') + 1);
    return object.kind == "parent" && is_masked_in(object.name);
  };
  return is_masked_in("*") || is_masked_in(display_name(table.schema, table.table)) ||
         (!masked.empty() && std::ranges::any_of(table.objects, is_masked_in_parent));
}

void widen_masked_columns(Schema& definition, const MaskedColumns& masked, MaskRoom room) {
  for (auto& column : definition.columns)
    if (is_masked(masked, definition, column.name))
      column.native_type = type_for_masks(column, definition.engine, room);
}

}  // namespace flexi::tables
