// SPDX-License-Identifier: Apache-2.0
#include "tables/write/change_row.hpp"

#include <algorithm>
#include <utility>

#include "drivers/changes/row_object.hpp"
#include "tables/document_key.hpp"

namespace flexi::tables {

using core::Result;
using runtime::JsonMember;

Result<const Row*> ChangeRow::convert(const Event& event, const TableDefinition& table, const Schema& registered,
                                      std::string_view schema) {
  FLEXI_TRY(row_.source, schemas_.get(schema));
  // A format's schema describes the event, and not its row.
  if (!row_.source || row_.source->engine == "avro" || row_.source->engine == "parquet") row_.source = &registered;
  row_.cells.clear();
  row_.key.clear();
  converter_.begin_change(row_.source);
  divergence_.note(event);
  FLEXI_TRY(add_key(event, table, event.is_document && !registered.document.empty()));
  if (event.kind == Event::Kind::remove) return &std::as_const(row_);

  const auto& document = options_.document.empty() ? registered.document : options_.document;
  FLEXI_TRY(add_document(event, table, document));
  for (const auto& field : event.after) {
    if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
    const auto* column = table.find_similar(field.name);
    if (!column && document.empty()) return missing_column(table, field.name);
    if (!column || column->is_generated || (!document.empty() && row_.has(column))) continue;
    FLEXI_TRY(add_field(event, field, *column));
  }
  return &std::as_const(row_);
}

Result<void> ChangeRow::add_key(const Event& event, const TableDefinition& table, bool has_document_keys) {
  for (const auto& field : event.key) {
    const auto* column = table.find_similar(field.name);
    if (!column && field.name == "_id" && table.key.size() == 1) column = table.find(table.key.front());
    if (!column) return missing_column(table, field.name);
    row_.key.push_back(column);
    if (has_document_keys) {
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
  row_.add(*column, {Value::Kind::json, converter_.keep(drivers::changes::object_of(event.after))});
  return core::ok();
}

Result<void> ChangeRow::add_field(const Event& event, JsonMember field, const TargetColumn& column) {
  if (std::ranges::count(event.json_nulls, field.name) > 0) {
    field = {.name = field.name, .kind = JsonMember::Kind::scalar, .text = "null"};
  } else if (event.foreign) {
    const drivers::changes::SqlType type{.base = column.base_type, .declared = column.declared_type};
    FLEXI_TRY(field, foreign_values_.fit(*event.foreign, field, type));
    field.text = converter_.keep(std::string(field.text));
  }
  if (event.is_document) field = unwrapped(field, column);
  return row_.add(column, field, converter_);
}

/// Without MongoDB's Extended JSON.
JsonMember ChangeRow::unwrapped(const JsonMember& field, const TargetColumn& column) {
  // A dynamic column keeps the wrappers of binary data and distant dates, and stored keys depend on that.
  const bool keeps_wrapper = column.rules.typing == Typing::dynamic && field.text.ends_with("}}");
  if (column.rules.type == Type::json || keeps_wrapper) return field;
  auto plain = extended_json_.convert(field, column.base_type, false);
  if (!plain) return field;
  const bool is_number = runtime::is_json_number(*plain) && field.text.find("$oid") == field.text.npos;
  return {.name = field.name,
          .kind = is_number ? JsonMember::Kind::scalar : JsonMember::Kind::string,
          .text = converter_.keep(std::move(*plain))};
}

core::Error ChangeRow::missing_column(const TableDefinition& table, std::string_view name) const {
  const bool needs_type = table.columns.front().rules.typing != Typing::dynamic;
  return core::not_found("it has no column " + store_.quote(name) + drivers::changes::kIfRestored +
                         ". Changes wait until you repeat the source's RENAME COLUMN, or run: ALTER TABLE " +
                         store_.quote(table.name) + " ADD COLUMN " + store_.quote(name) + (needs_type ? " TYPE" : ""));
}

}  // namespace flexi::tables
