// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/row_json.hpp"

#include <algorithm>
#include <cstdint>

#include "drivers/changes/postgres/cell_rows.hpp"

namespace flexi::connectors::postgres {

namespace {

using drivers::changes::RowText;

/// A row that has this text may be an envelope.
constexpr std::string_view kEnvelopeName = "$message";

std::string has_explicit_bounds(const std::string& array) {
  return "array_lower(" + array + ", 1) <> 1 OR array_ndims(" + array + ") > 1 AND array_dims(" + array +
         ") ~ '[[](?!1:)'";
}

bool is_printed_here(std::uint32_t type, RowJson::Session session) {
  constexpr std::uint32_t kRealType = 700, kDoubleType = 701, kTimestamptzType = 1184;
  if (type == kRealType || type == kDoubleType) return session.has_shortest_floats;
  return type == kTimestamptzType ? session.is_in_utc : RowText::can_print(type);
}

}  // namespace

RowJson::RowJson(const RowSchema& schema, Session session) {
  drivers::changes::CellLayout layout{.encoding = drivers::changes::CellEncoding::binary_row};
  std::string bounds;
  bool has_cells = true;
  for (const auto& column : schema.schema().columns) {
    const auto index = layout.native_types.size();
    const auto type = schema.type_oid(index);
    const bool is_printed = is_printed_here(type, session);
    const bool is_json = std::ranges::binary_search(schema.json_columns(), index);
    text_.add_column(column.name, is_printed ? type : RowText::kJsonType, is_json);
    const auto name = "t." + pg::quoted_name(column.name);
    select_list_ += ", " + (is_printed ? name : "to_json(" + name + ")") + " AS column_" + std::to_string(index);
    if (column.is_array) bounds += " OR " + has_explicit_bounds(name);
    has_cells &= is_printed && !column.name.contains(kEnvelopeName);
    layout.event.add({.name = column.name, .type = type}, {}, false);
    layout.native_types.push_back(column.native_type);
  }
  has_arrays_ = !bounds.empty();
  if (has_arrays_) select_list_ += ", (false" + bounds + ") IS TRUE AS has_bounds";
  if (!has_cells) return;
  layout.event.source = schema.schema().str();
  cell_layout_ = layout.str();
  const auto count = layout.native_types.size();
  cell_count_ = {static_cast<char>(count >> 8), static_cast<char>(count)};
}

bool RowJson::read(std::string_view fields) {
  constexpr std::string_view kTrueField{"\0\0\0\1\1", 5}, kFalseField{"\0\0\0\1\0", 5};
  if (!text_.read(fields)) return false;
  has_lost_bounds_ = has_arrays_ && fields == kTrueField;
  return has_lost_bounds_ || fields == (has_arrays_ ? kFalseField : "");
}

bool RowJson::to_cells(std::string_view fields, std::string& cells) const {
  if (cell_layout_.empty() || text_.has_json_null(fields) || fields.contains(kEnvelopeName)) return false;
  cells.assign(cell_count_).append(fields);
  return true;
}

}  // namespace flexi::connectors::postgres
