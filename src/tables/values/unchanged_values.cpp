// SPDX-License-Identifier: Apache-2.0
#include "tables/values/unchanged_values.hpp"

#include <algorithm>

#include "rows/stored_times.hpp"
#include "rows/value_patterns.hpp"

namespace flexi::tables {

bool is_unpadded_time(std::string_view text) {
  constexpr std::string_view kDate = "0000-00-00";
  const bool ends_at_day = text.size() == kDate.size() || text[kDate.size()] == ' ' || text[kDate.size()] == 'T';
  const bool ends_plainly = (text.back() >= '0' && text.back() <= '9') || text.back() == 'Z';
  return ends_at_day && ends_plainly && rows::is_time_like(text.substr(0, kDate.size()), kDate);
}

UnchangedValues::UnchangedValues(std::string_view field, const ColumnRules& column, const Converter& converter)
    : strings_(form_of_strings(field, column, converter)) {
  const auto* source = converter.source();
  takes_null_ = !source || !rows::is_json_null(*source, field);
  if (column.is_duration || rows::holds_dates(column.type)) return;
  scalars_ = column.typing == Typing::server && column.type == Type::integer ? Form::integer : Form::number;
}

UnchangedValues::Form UnchangedValues::form_of_strings(std::string_view field, const ColumnRules& column,
                                                       const Converter& converter) {
  const auto& cells = converter.cells();
  if (!cells.null.empty() || column.takes_bits) return Form::none;
  const auto* source = converter.source();
  const auto* declared = source ? source->find(field) : nullptr;
  const bool is_time = rows::holds_dates(column.type);
  if (declared && (is_time ? !rows::holds_dates(declared->type) : declared->type != Type::text)) return Form::none;
  if (column.type == Type::text) return Form::text;
  if (is_time && source && rows::stored_times_of(*source, field)) return Form::none;
  if (is_time) return column.typing == Typing::dynamic && !declared ? Form::checked_time : Form::time;
  if (declared) return Form::none;
  switch (column.type) {
    case Type::boolean: return column.typing == Typing::server ? Form::none : Form::boolean;
    case Type::integer: return Form::integer;
    case Type::decimal:
    case Type::real: return cells.decimal.empty() || cells.decimal == "." ? Form::number : Form::integer;
    default: return Form::none;
  }
}

}  // namespace flexi::tables
