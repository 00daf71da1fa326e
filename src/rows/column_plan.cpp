// SPDX-License-Identifier: Apache-2.0
// The family of a column. Its exact type is in column_type.cpp.
#include "rows/column_plan.hpp"

#include "rows/decimal_text.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::rows {

namespace {

/// A cell such as 1e3 may be a code, but not among stored fractions that can no longer become text.
bool continues_fractions(const InferredColumn* stored, std::string_view cell) {
  if (!stored || stored->type != InferredType{.type = Type::decimal, .is_rewritten = true}) return false;
  return !cell.contains('.') && runtime::is_json_number(cell) && fits_machine_number(cell);
}

/// Programs write a flag as true or as 1.
bool is_flag_number(const InferredType& column, const InferredType& value, std::string_view text) {
  return column.type == Type::boolean && value.type == Type::integer && (text == "0" || text == "1");
}

/// The column can then no longer give back its values' texts.
void join_days_and_times(InferredType& column, InferredType& value) {
  const auto has = [&](Type type) { return column.type == type || value.type == type; };
  if (!has(Type::date) || !has(Type::timestamp)) return;
  column = {.type = Type::timestamp, .is_rewritten = true};
  value.type = Type::timestamp;
}

}  // namespace

/// As infer_value(), but among the column's other values.
InferredValue ColumnPlan::infer(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& cells,
                                const FamilyRules& rules) {
  auto value = infer_value(field, is_cell, cells);
  if (is_cell && value.type.type == Type::text && continues_fractions(rules.stored, field.text))
    value.type.type = Type::decimal;
  was_exception_ = rules.takes_flag_numbers && is_flag_number(inferred_.type, value.type, field.text);
  if (was_exception_) value.type = {.type = Type::boolean, .is_rewritten = true};
  if (rules.joins_days_and_times) join_days_and_times(inferred_.type, value.type);
  return value;
}

core::Result<InferredValue> ColumnPlan::widen(const runtime::JsonMember& field, bool is_cell,
                                              const runtime::CellOptions& cells, const FamilyRules& rules) {
  auto value = infer(field, is_cell, cells, rules);
  const auto own = value.type.type, before = inferred_.type.type;
  if (own == Type::other || before == Type::text) return value;
  if (own == Type::text && before != Type::other) causes_.first_word = field.text;
  auto needed = value.type;
  // As numbers, the cells 1.1 and 1.10 would be the same key, and JSON has no index.
  if (rules.is_key && own != before && (own == Type::json || (is_cell && own == Type::decimal)))
    needed = {.type = Type::text};
  const bool is_among_numbers = own == Type::decimal && widened(inferred_.type, needed).type == Type::decimal;
  inferred_.widen(needed, needed.is_rewritten ? std::string_view(value.rewritten) : field.text, rules.storage);
  if (inferred_.type.type == Type::text) {
    if (is_among_numbers) causes_.oversized_number = field.text;
    if (own != Type::text && before != Type::other) causes_.mixed_value = field.text;
  }
  if (!rules.stored || !rules.keeps_stored_values || can_widen(rules.stored->type, inferred_.type)) return value;
  return core::invalid_argument(runtime::cell_problem(field.name, field.text, kCannotWiden));
}

}  // namespace flexi::rows
