// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/change_converter.hpp"

#include <algorithm>

#include "core/diagnostics.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "tables/document_key.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::changes::ChangeEvent;
using runtime::JsonMember;

namespace {

bool is_json_column(const Column& column) {
  return column.category == 'U' && (column.base_type == "json" || column.base_type == "jsonb");
}

core::Error missing_column(const Mirror& mirror, std::string_view name) {
  return core::not_found("the table " + mirror.address.table + " has no column \"" + std::string(name) + "\"" +
                         drivers::changes::kIfRestored + ". Changes wait until you add it: ALTER TABLE " +
                         mirror.address.table + " ADD COLUMN " + pg::quoted_name(name) + " TYPE");
}

/// A column that the change lacks may be the field's former name. Adding a new one would leave it NULL in the existing
/// rows.
core::Error unmatched_field(const Mirror& mirror, const ChangeEvent& event, std::string_view name) {
  auto error = missing_column(mirror, name);
  if (event.is_document) return error;
  std::set<const Column*> matched;
  const bool removes = event.kind == ChangeEvent::Kind::remove;
  for (const auto& field : removes ? event.key : event.after)
    matched.insert(mirror.definition.find_similar(field.name));
  if (!removes)
    for (const auto& unchanged : event.unchanged) matched.insert(mirror.definition.find_similar(unchanged));
  std::vector<std::string> candidates;
  for (const auto& [other, column] : mirror.definition.columns)
    if (!matched.contains(&column) && (!column.is_generated || column.is_identity))
      candidates.push_back(pg::quoted_name(other));
  error.message += ", with the default that it has on the source";
  if (!candidates.empty())
    error.message +=
        ". If the column was renamed, do not add it, but run: ALTER TABLE " + mirror.address.table + " RENAME COLUMN " +
        (candidates.size() == 1 ? candidates.front() : "OTHER_NAME") + " TO " + pg::quoted_name(name);
  return error;
}

core::Error narrow_column(const Mirror& mirror, const Column& column, const ValueLimit& limit,
                          const std::string& value) {
  const auto name = pg::quoted_name(column.name), subject = "the column " + name + " of " + mirror.address.table;
  if (limit.kind == ValueLimit::Kind::label)
    return core::not_found(subject + " has no enum value " + quoted_literal(value) +
                           ". Changes wait until you repeat the source's RENAME VALUE, or run: ALTER TYPE " +
                           limit.enum_type + " ADD VALUE " + quoted_literal(value));
  return core::not_found(subject + " is " + column.declared_type + ", which would round " + value +
                         ". Changes wait until you add ?round=yes, or give it the source's type: ALTER TABLE " +
                         mirror.address.table + " ALTER " + name + " TYPE …");
}

}  // namespace

Result<void> ChangeConverter::convert(const ChangeEvent& event, const Mirror& mirror) {
  auto& [target, row, reset] = change_;
  target.key.clear();
  row.columns.clear();
  row.cells.clear();
  reset.clear();
  texts_.clear();
  divergence_.note(event);
  document_column_ = document_option_.empty() ? mirror.document : document_option_;
  FLEXI_TRY(add_key(event, mirror));
  if (event.kind == ChangeEvent::Kind::remove) return check_limits(event, mirror);
  FLEXI_TRY(add_fields(event, mirror));
  FLEXI_TRY(add_document(event, mirror));
  FLEXI_TRY(check_limits(event, mirror));
  if (!event.is_document) return core::ok();
  for (const auto& [name, column] : mirror.definition.columns)
    if (!column.is_generated && !column.is_identity && std::ranges::count(row.columns, &column) == 0)
      reset.push_back(&column);
  return core::ok();
}

Result<void> ChangeConverter::add_key(const ChangeEvent& event, const Mirror& mirror) {
  for (const auto& field : event.key) {
    const auto* column = mirror.definition.find_similar(field.name);
    if (!column && field.name == "_id" && mirror.primary_key.size() == 1)
      column = mirror.definition.find(mirror.primary_key.front());
    if (!column) return unmatched_field(mirror, event, field.name);
    change_.target.key.push_back(column);
    const bool is_document_key = event.is_document && !mirror.document.empty() && column->is_string();
    if (event.is_document && event.key.size() == 1 && !is_document_key && !is_json_column(*column))
      divergence_.note_id(mirror.address.table, field);
    FLEXI_TRY(is_document_key ? add_cell(*column, keep(tables::document_key(field)))
                              : add_value(event, field, *column));
  }
  return core::ok();
}

/// A document has no type that its column could follow, so it does not wait.
Result<void> ChangeConverter::check_limits(const ChangeEvent& event, const Mirror& mirror) {
  const auto& row = change_.row;
  for (std::size_t i = 0; i < row.columns.size(); ++i) {
    const auto& column = *row.columns[i];
    const auto& cell = row.cells[i];
    if (cell && !may_round_ && column.base_type.starts_with("jsonb") && runtime::has_repeated_name(*cell))
      divergence_.diagnostics().report("json-member-dropped"_code,
                                       "a value repeats a member's name, and the column " +
                                           pg::quoted_name(column.name) + " of " + mirror.address.table +
                                           " keeps only the last",
                                       "use json instead of jsonb, or accept this with ?round=yes");
    const auto limit = mirror.limits.find(column.name);
    if (!cell || limit == mirror.limits.end() || (may_round_ && limit->second.kind != ValueLimit::Kind::label))
      continue;
    const auto value = limit->second.find_misfit(*cell, column);
    if (value && !event.is_document) return narrow_column(mirror, column, limit->second, *value);
    if (value && limit->second.kind != ValueLimit::Kind::label)
      divergence_.diagnostics().report("value-rounded"_code,
                                       "the column " + pg::quoted_name(column.name) + " of " + mirror.address.table +
                                           " is " + column.declared_type + ", which rounds some values",
                                       "use a wider type, or accept this with ?round=yes");
  }
  return core::ok();
}

Result<void> ChangeConverter::add_fields(const ChangeEvent& event, const Mirror& mirror) {
  if (!mirror.document.empty() && mirror.definition.columns.size() == 2) return core::ok();
  for (const auto& field : event.after) {
    if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
    const auto* column = mirror.definition.find_similar(field.name);
    if (!column && document_column_.empty()) return unmatched_field(mirror, event, field.name);
    if (!column || column->name == document_column_ || (column->is_generated && !column->is_identity)) continue;
    const bool is_json_null = std::ranges::count(event.json_nulls, field.name) > 0 && is_json_column(*column);
    FLEXI_TRY(is_json_null ? add_cell(*column, "null") : add_value(event, field, *column));
  }
  return core::ok();
}

Result<void> ChangeConverter::add_document(const ChangeEvent& event, const Mirror& mirror) {
  if (document_column_.empty()) return core::ok();
  const auto* column = mirror.definition.find(document_column_);
  if (!column) return missing_column(mirror, document_column_);
  if (!event.unchanged.empty())
    return core::invalid_argument("the change lacks the unchanged column " + event.unchanged.front() +
                                  ": give the source table REPLICA IDENTITY FULL");
  runtime::JsonWriter json;
  json.begin_object();
  for (const auto& [name, kind, text] : event.after)
    kind == JsonMember::Kind::string ? json.field(name, text) : json.key(name).raw(text);
  return add_cell(*column, keep(json.end_object().take()));
}

Result<void> ChangeConverter::add_cell(const Column& column, Cell cell) {
  auto& [columns, cells, has_own_id] = change_.row;
  const auto index = static_cast<std::size_t>(std::ranges::find(columns, &column) - columns.begin());
  if (index == columns.size()) {
    columns.push_back(&column);
    cells.push_back(cell);
  }
  if (cells[index] != cell)
    return core::invalid_argument("two fields with different values match the column \"" + column.name + "\"");
  return core::ok();
}

Result<void> ChangeConverter::add_value(const ChangeEvent& event, const JsonMember& field, const Column& column) {
  if (!event.foreign) return add_cell(column, cell_of(field, column));
  FLEXI_TRY(auto fitted,
            foreign_values_.fit(*event.foreign, field, {.base = column.base_type, .declared = column.declared_type}));
  fitted.text = keep(std::string(fitted.text));
  return add_cell(column, cell_of(fitted, column));
}

ChangeConverter::Cell ChangeConverter::cell_of(const JsonMember& field, const Column& column) {
  const bool takes_json = is_json_column(column) || column.is_structured();
  if (field.kind == JsonMember::Kind::null) return {};
  if (field.kind == JsonMember::Kind::string && takes_json) return keep(runtime::JsonWriter().value(field.text).take());
  if (auto converted = extended_json_.convert(field, column.base_type, column.is_structured()))
    return keep(std::move(*converted));
  return field.text;
}

}  // namespace flexi::connectors::postgres
