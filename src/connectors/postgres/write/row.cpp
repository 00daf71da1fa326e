// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/row.hpp"

#include <algorithm>

#include "connectors/postgres/write/created_column.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::size_t kIdLength = 32;

bool holds_ids(const Column& column) {
  const auto& type = column.base_type;
  const bool holds_text =
      (column.is_string() && type != "name" && type != "\"char\"") || type == "uuid" || type == "bytea";
  return holds_text && (column.max_length == 0 || column.max_length >= kIdLength);
}

bool holds_json(const Column& column) {
  return column.category == 'U' && (column.base_type == "json" || column.base_type == "jsonb");
}

bool holds_several_dates(const Column& column) {
  const auto& type = column.base_type;
  return (column.category == 'A' || column.category == 'R') &&
         (type.starts_with("date") || type.starts_with("timestamp") ||
          (type.starts_with("ts") && type.contains("range")));
}

rows::Type value_type_of(const Column& column) {
  using rows::Type;
  const auto& name = column.base_type;
  if (holds_json(column)) return Type::json;
  // A column that was created for NULLs is text only until a value decides.
  if (const auto created = CreatedType::of(column); created && created->has_only_nulls()) return Type::other;
  if (column.is_string()) return Type::text;
  if (name == "bytea") return Type::bytes;
  if (name == "uuid") return Type::uuid;
  if (name == "bigint" || name == "integer" || name == "smallint") return Type::integer;
  if (column.category == 'N' && !name.starts_with("reg") && !column.is_money()) return Type::decimal;
  if (column.category == 'D' && (name == "date" || name.starts_with("timestamp"))) return Type::timestamp;
  return Type::other;
}

tables::NullIf null_rule_of(const Column& column) {
  using tables::NullIf;
  // The result must not depend on whether a created column has been widened to text yet. A label or "char" may be
  // blank.
  if (is_created(column) && (column.is_string() || column.category == 'E' || column.category == 'Z'))
    return NullIf::empty_cell;
  if (column.is_string()) return NullIf::never;
  return column.category == 'U' ? NullIf::blank_cell : NullIf::blank_string;
}

tables::ColumnRules rules_of(const Column& column, TableLayout::Input input) {
  tables::ColumnRules rules{.type = value_type_of(column),
                            .typing = tables::Typing::server,
                            .null_if = null_rule_of(column),
                            .is_structured = column.is_structured(),
                            .is_duration = column.base_type == "interval" || column.base_type == "interval[]",
                            .is_money = column.is_money(),
                            .has_several_dates = holds_several_dates(column)};
  if (input == TableLayout::Input::rows) return rules;
  rules.null_if = tables::NullIf::never;
  // The server's refusal tells the migrator that the column needs another type.
  if (rules.type == rows::Type::decimal) rules.type = rows::Type::other;
  return rules;
}

}  // namespace

Cell Row::find(const Column* column) const {
  const auto index = static_cast<std::size_t>(std::ranges::find(columns, column) - columns.begin());
  return index < cells.size() ? cells[index] : Cell();
}

TableLayout TableLayout::of(const std::string& name, const Table& table, Input input) {
  TableLayout layout{.definition = {.name = name, .name_for = column_name_for}};
  for (const auto& [column_name, column] : table.columns) {
    tables::TargetColumn target{
        .name = column_name,
        .index = layout.columns.size(),
        .rules = rules_of(column, input),
        .base_type = column.base_type,
        .declared_type = column.declared_type,
        .is_generated = column.is_generated,
        .holds_ids = holds_ids(column),
        .keeps_value_types = holds_json(column),
        .is_identity = column.is_identity,
        .has_default = column.has_default,
        .is_null_if_absent = table.stores_rows() && !column.has_default && !column.is_generated && !column.is_identity,
        .is_created = is_created(column)};
    if (const auto created = CreatedType::of(column)) {
      target.copied_type = created->copied;
      target.nearest = created->nearest;
      target.is_binary_json = created->is_binary;
      if (created->copied.empty() && !created->nearest)
        target.inferred = tables::InferredColumn{.type = created->inferred};
    }
    layout.definition.columns.push_back(std::move(target));
    layout.columns.push_back(&column);
  }
  return layout;
}

}  // namespace flexi::connectors::postgres
