// SPDX-License-Identifier: Apache-2.0
#include "tables/write/masked_columns.hpp"

#include <algorithm>
#include <cstdlib>

namespace flexi::tables {

namespace {

std::string type_for_masks(const std::string& type, const std::string& engine, MaskRoom room) {
  constexpr long kIndexableLength = 255;  // MySQL cannot index a whole TEXT
  const auto open = type.find('('), close = type.find(')');
  if (open == type.npos || close == type.npos) return type;
  const auto name = type.substr(0, open), rest = type.substr(close + 1);
  const auto length = std::strtol(type.c_str() + open + 1, nullptr, 10);
  if (engine == "postgresql" && (name == "character" || name == "character varying")) {
    if (room == MaskRoom::unlimited) return "character varying" + rest;
    return "character varying(" + std::to_string(std::max(length, kIndexableLength)) + ")" + rest;
  }
  const bool is_short = length < kIndexableLength;

  if (engine == "mysql" && (name == "char" || name == "varchar") && is_short)
    return "varchar(" + std::to_string(kIndexableLength) + ")" + rest;
  return type;
}

}  // namespace

void widen_masked_columns(Schema& definition, const MaskedColumns& masked, MaskRoom room) {
  const auto found = masked.find(display_name(definition.schema, definition.table));
  if (found == masked.end()) return;
  for (auto& column : definition.columns)
    if (found->second.contains(column.name))
      column.native_type = type_for_masks(column.native_type, definition.engine, room);
}

}  // namespace flexi::tables
