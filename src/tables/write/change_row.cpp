// SPDX-License-Identifier: Apache-2.0
#include "tables/write/change_row.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "drivers/changes/row_object.hpp"
#include "rows/engine.hpp"
#include "tables/document_key.hpp"
#include "tables/values/json_null.hpp"
#include "tables/write/repeated_columns.hpp"

namespace flexi::tables {

using core::Result;
using runtime::JsonMember;

Result<const Row*> ChangeRow::convert(const Event& event, const TableDefinition& table, const Schema& registered,
                                      std::string_view schema) {
  FLEXI_TRY(row_.source, schemas_.get(schema));
  // A format's schema describes the event, and not its row.
  if (!row_.source || rows::engine_named(row_.source->engine).is_format) row_.source = &registered;
  row_.cells.clear();
  row_.key.clear();
  row_.is_insert = event.is_insert;
  row_.is_snapshot = event.mark.snapshot != 0;
  row_.is_document = event.is_document;
  converter_.begin_change(row_.source);
  divergence_.note(event);
  FLEXI_TRY(add_key(event, table, event.is_document && !registered.document.empty()));
  if (event.kind == Event::Kind::remove) return finish_row();

  const auto& document = options_.document.empty() ? registered.document : options_.document;
  FLEXI_TRY(add_document(event, table, document));
  if (!document.empty() && row_.cells.size() == table.columns.size()) return finish_row();
  for (std::size_t i = 0; i < event.after.size(); ++i) {
    const auto& field = event.after[i];
    if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
    const auto* column = column_of(table, field.name, event.key.size() + i);
    if (!column && document.empty()) return unmatched_field(event, table, field.name);
    if (!column || (column->is_generated && !column->is_identity)) continue;
    if (!document.empty() && row_.has(column)) continue;
    FLEXI_TRY(add_field(event, field, *column));
  }
  return finish_row();
}

Result<const Row*> ChangeRow::finish_row() {
  FLEXI_TRY(merge_repeated_columns(row_, store_));
  return &std::as_const(row_);
}

DurationOption ChangeRow::durations_of(const WriteOptions& options) {
  const bool takes_as_written = options.events.name == "plain" && !options.durations.is_set();
  return takes_as_written ? DurationOption{.unit = "s"} : options.durations;
}

/// Most changes have the fields of the one before.
const TargetColumn* ChangeRow::column_of(const TableDefinition& table, std::string_view field, std::size_t position) {
  if (position >= recent_columns_.size()) recent_columns_.resize(position + 1);
  auto& recent = recent_columns_[position];
  if (recent.index < table.columns.size()) {
    const auto& column = table.columns[recent.index];
    if (column.name == field || (recent.field == field && recent.column == column.name && recent.table == table.name))
      return &column;
  }
  const auto* column = table.find_similar(field);
  if (column) recent.index = column->index;
  if (column && column->name != field) recent = {table.name, std::string(field), column->name, column->index};
  return column;
}

Result<void> ChangeRow::add_key(const Event& event, const TableDefinition& table, bool has_document_keys) {
  for (const auto& field : event.key) {
    const auto* column = column_of(table, field.name, row_.key.size());
    if (!column && field.name == "_id" && table.key.size() == 1) column = table.find(table.key.front());
    if (!column) return unmatched_field(event, table, field.name);
    row_.key.push_back(column);
    if (options_.nul.name == "remove" && field.text.find('\0') != field.text.npos)
      return core::invalid_argument("the key column " + store_.quote(column->name) +
                                    " has a NUL character, without which two keys could be equal: use ?nul=replace");
    if (has_document_keys && (column->rules.typing != Typing::server || column->rules.type == Type::text)) {
      row_.add(*column, {Value::Kind::identifier, converter_.keep(document_key(field))});
      continue;
    }
    if (event.is_document && event.key.size() == 1 && !column->keeps_value_types)
      divergence_.note_id(table.name, field);
    FLEXI_TRY(add_field(event, field, *column));
  }
  return core::ok();
}

Result<void> ChangeRow::add_document(const Event& event, const TableDefinition& table, const std::string& name) {
  if (name.empty()) return core::ok();
  const auto* column = table.find(name);
  if (!column) return missing_column(table, name);
  if (!event.unchanged.empty())
    return core::invalid_argument("the change lacks the unchanged column " + event.unchanged.front() +
                                  ": give the source table REPLICA IDENTITY FULL");
  const Value document{Value::Kind::json, converter_.keep(drivers::changes::object_of(event.after))};
  row_.add(*column, converter_.without_nul(document, column->rules));
  return core::ok();
}

Result<void> ChangeRow::add_field(const Event& event, JsonMember field, const TargetColumn& column) {
  const auto& rules = column.rules;
  const bool has_unit = rules.is_duration && options_.durations.is_set();
  if (takes_json_null(rules) && std::ranges::count(event.json_nulls, field.name) > 0) {
    field = {.name = field.name, .kind = JsonMember::Kind::scalar, .text = "null"};
  } else if (event.foreign && !has_unit) {
    const drivers::changes::SqlType type{.base = column.base_type, .declared = column.declared_type};
    FLEXI_TRY(field, foreign_values_.fit(*event.foreign, field, type));
    field.text = converter_.keep(std::string(field.text));
  }
  if (event.is_document || rules.typing == Typing::server) field = unwrapped(field, column);
  return row_.add(column, field, converter_);
}

/// Without MongoDB's Extended JSON.
JsonMember ChangeRow::unwrapped(const JsonMember& field, const TargetColumn& column) {
  if (field.kind == JsonMember::Kind::string) return field;
  // A dynamic column keeps the wrappers of binary data and distant dates, and stored keys depend on that.
  const bool keeps_wrapper = column.rules.typing == Typing::dynamic && field.text.ends_with("}}");
  if (column.rules.type == Type::json || keeps_wrapper) return field;
  auto plain = extended_json_.convert(field, column.base_type, column.rules.is_structured);
  if (!plain) return field;
  if (column.rules.is_structured)
    return {.name = field.name, .kind = field.kind, .text = converter_.keep(std::move(*plain))};
  const bool is_number = runtime::is_json_number(*plain) && field.text.find("$oid") == field.text.npos;
  return {.name = field.name,
          .kind = is_number ? JsonMember::Kind::scalar : JsonMember::Kind::string,
          .text = converter_.keep(std::move(*plain))};
}

core::Error ChangeRow::missing_column(const TableDefinition& table, std::string_view name) const {
  const bool needs_type = table.columns.front().rules.typing != Typing::dynamic;
  return core::not_found("it has no column " + store_.quote(name) + drivers::changes::kIfRestored +
                         ". Changes wait until you add it, with the default that it has on the source: ALTER TABLE " +
                         store_.names_of(table.name).sql + " ADD COLUMN " + store_.quote(name) +
                         (needs_type ? " TYPE" : ""));
}

/// A column that the change lacks may be the field's former name. A new one would be NULL in the existing rows.
core::Error ChangeRow::unmatched_field(const Event& event, const TableDefinition& table, std::string_view name) const {
  auto error = missing_column(table, name);
  if (event.is_document) return error;
  std::set<const TargetColumn*> matched;
  for (const auto& field : event.key) matched.insert(table.find_similar(field.name));
  for (const auto& field : event.after) matched.insert(table.find_similar(field.name));
  for (const auto& unchanged : event.unchanged) matched.insert(table.find_similar(unchanged));
  std::vector<std::string> candidates;
  for (const auto& column : table.columns)
    if (!matched.contains(&column) && (!column.is_generated || column.is_identity))
      candidates.push_back(store_.quote(column.name));
  if (candidates.empty()) return error;
  error.message +=
      ". If the column was renamed, do not add it, but run: ALTER TABLE " + store_.names_of(table.name).sql +
      " RENAME COLUMN " + (candidates.size() == 1 ? candidates.front() : "OTHER_NAME") + " TO " + store_.quote(name);
  return error;
}

}  // namespace flexi::tables
