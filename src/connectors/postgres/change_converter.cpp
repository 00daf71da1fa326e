// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/change_converter.hpp"

#include <algorithm>
#include <charconv>
#include <ctime>

#include "runtime/text/base64.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::changes::ChangeEvent;
using runtime::JsonMember;

namespace {

bool is_json_column(const Column& column) { return column.base_type == "json" || column.base_type == "jsonb"; }

core::Error missing_column(const Mirror& mirror, std::string_view name) {
  return core::not_found("the table " + mirror.address.table + " has no column \"" + std::string(name) + "\". Changes wait until you add it: ALTER TABLE " +
                         mirror.address.table + " ADD COLUMN " + pg::quoted_name(name) + " TYPE");
}

/// A column that the change lacks may be the field's former name. Adding a new one would leave it NULL in the existing rows.
core::Error unmatched_field(const Mirror& mirror, const ChangeEvent& event, std::string_view name) {
  auto error = missing_column(mirror, name);
  if (event.is_document) return error;
  std::set<const Column*> matched;
  const bool removes = event.kind == ChangeEvent::Kind::remove;
  for (const auto& field : removes ? event.key : event.after) matched.insert(mirror.definition.find_similar(field.name));
  if (!removes)
    for (const auto& unchanged : event.unchanged) matched.insert(mirror.definition.find_similar(unchanged));
  std::vector<std::string> candidates;
  for (const auto& [other, column] : mirror.definition.columns)
    if (!matched.contains(&column) && (!column.is_generated || column.is_identity)) candidates.push_back(pg::quoted_name(other));
  error.message += ", with the default that it has on the source";
  if (!candidates.empty())
    error.message += ". If the column was renamed, do not add it, but run: ALTER TABLE " + mirror.address.table + " RENAME COLUMN " +
                     (candidates.size() == 1 ? candidates.front() : "OTHER_NAME") + " TO " + pg::quoted_name(name);
  return error;
}

core::Error narrow_column(const Mirror& mirror, const Column& column, const ValueLimit& limit, const std::string& value) {
  const auto name = pg::quoted_name(column.name), subject = "the column " + name + " of " + mirror.address.table;
  if (limit.kind == ValueLimit::Kind::label)
    return core::not_found(subject + " has no enum value " + quoted_literal(value) +
                           ". Changes wait until you repeat the source's RENAME VALUE, or run: ALTER TYPE " + limit.enum_type + " ADD VALUE " +
                           quoted_literal(value));
  return core::not_found(subject + " is " + column.declared_type + ", which would round " + value +
                         ". Changes wait until you add ?round=yes, or give it the source's type: ALTER TABLE " + mirror.address.table + " ALTER " + name +
                         " TYPE …");
}

/// For dates outside 1970 to 9999, which Extended JSON writes as milliseconds.
std::string timestamp_of_milliseconds(std::string_view digits) {
  std::int64_t count = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), count);
  const auto fraction = (count % 1000 + 1000) % 1000;
  const std::time_t seconds = count / 1000 - (count % 1000 < 0);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  const int year = parts.tm_year + 1900;
  char text[96];
  std::snprintf(text, sizeof text, "%04d-%02d-%02d %02d:%02d:%02d.%03d+00%s", year > 0 ? year : 1 - year, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                parts.tm_min, parts.tm_sec, static_cast<int>(fraction), year > 0 ? "" : " BC");
  return text;
}

}  // namespace

Result<void> ChangeConverter::convert(const ChangeEvent& event, const Mirror& mirror) {
  auto& [target, row, reset] = change_;
  target.key.clear(), row.columns.clear(), row.cells.clear(), reset.clear(), texts_.clear();
  FLEXI_TRY(add_key(event, mirror));
  if (event.kind == ChangeEvent::Kind::remove) return event.is_document ? core::ok() : check_limits(row, mirror);
  FLEXI_TRY(add_fields(event, mirror));
  FLEXI_TRY(add_document(event, mirror));
  if (!event.is_document) return check_limits(row, mirror);
  for (const auto& [name, column] : mirror.definition.columns)
    if (!column.is_generated && !column.is_identity && std::ranges::count(row.columns, &column) == 0) reset.push_back(&column);
  return core::ok();
}

Result<void> ChangeConverter::add_key(const ChangeEvent& event, const Mirror& mirror) {
  for (const auto& field : event.key) {
    const auto* column = mirror.definition.find_similar(field.name);
    if (!column && field.name == "_id" && mirror.primary_key.size() == 1) column = mirror.definition.find(mirror.primary_key.front());
    if (!column) return unmatched_field(mirror, event, field.name);
    change_.target.key.push_back(column);
    FLEXI_TRY(add_cell(*column, cell_of(field, *column)));
  }
  return core::ok();
}

Result<void> ChangeConverter::check_limits(const Row& row, const Mirror& mirror) const {
  for (std::size_t i = 0; i < row.columns.size(); ++i) {
    const auto& column = *row.columns[i];
    const auto& cell = row.cells[i];
    const auto limit = mirror.limits.find(column.name);
    if (!cell || limit == mirror.limits.end() || (may_round_ && limit->second.kind != ValueLimit::Kind::label)) continue;
    if (const auto value = limit->second.find_misfit(*cell, column)) return narrow_column(mirror, column, limit->second, *value);
  }
  return core::ok();
}

Result<void> ChangeConverter::add_fields(const ChangeEvent& event, const Mirror& mirror) {
  for (const auto& field : event.after) {
    if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
    const auto* column = mirror.definition.find_similar(field.name);
    if (!column && document_column_.empty()) return unmatched_field(mirror, event, field.name);
    if (!column || column->name == document_column_ || (column->is_generated && !column->is_identity)) continue;
    const bool is_json_null = std::ranges::count(event.json_nulls, field.name) > 0 && is_json_column(*column);
    FLEXI_TRY(add_cell(*column, is_json_null ? Cell("null") : cell_of(field, *column)));
  }
  return core::ok();
}

Result<void> ChangeConverter::add_document(const ChangeEvent& event, const Mirror& mirror) {
  if (document_column_.empty()) return core::ok();
  const auto* column = mirror.definition.find(document_column_);
  if (!column) return missing_column(mirror, document_column_);
  if (!event.unchanged.empty())
    return core::invalid_argument("the change lacks the unchanged column " + event.unchanged.front() + ": give the source table REPLICA IDENTITY FULL");
  runtime::JsonWriter json;
  json.begin_object();
  for (const auto& [name, kind, text] : event.after) kind == JsonMember::Kind::string ? json.field(name, text) : json.key(name).raw(text);
  return add_cell(*column, keep(json.end_object().take()));
}

Result<void> ChangeConverter::add_cell(const Column& column, Cell cell) {
  auto& [columns, cells, has_own_id] = change_.row;
  const auto index = static_cast<std::size_t>(std::ranges::find(columns, &column) - columns.begin());
  if (index == columns.size()) columns.push_back(&column), cells.push_back(cell);
  if (cells[index] != cell) return core::invalid_argument("two fields with different values match the column \"" + column.name + "\"");
  return core::ok();
}

ChangeConverter::Cell ChangeConverter::cell_of(const JsonMember& field, const Column& column) {
  const bool takes_json = is_json_column(column) || column.is_structured();
  if (field.kind == JsonMember::Kind::null) return {};
  if (field.kind == JsonMember::Kind::string && takes_json) return keep(runtime::JsonWriter().value(field.text).take());
  if (field.kind == JsonMember::Kind::object && !takes_json) return unwrap(field.text, column).value_or(field.text);
  const bool is_integer = column.base_type == "integer" || column.base_type == "bigint" || column.base_type == "smallint";
  if (is_integer && field.kind == JsonMember::Kind::scalar && field.text.ends_with(".0")) return field.text.substr(0, field.text.size() - 2);  // a whole double
  return field.text;
}

ChangeConverter::Cell ChangeConverter::unwrap(std::string_view object, const Column& column) {
  if (!outer_parser_.parse(object) || outer_parser_.members().size() != 1) return {};
  const auto& [name, kind, text] = outer_parser_.members().front();
  if (kind == JsonMember::Kind::string && (name == "$oid" || name == "$date" || name == "$uuid" || name.starts_with("$number"))) return keep(std::string(text));
  if (!inner_parser_.parse(text) || inner_parser_.members().empty()) return {};
  const auto& inner = inner_parser_.members().front();
  if (name == "$date" && inner.name == "$numberLong") return keep(timestamp_of_milliseconds(inner.text));
  const auto bytes = name == "$binary" && inner.name == "base64" ? runtime::base64_decode(inner.text) : std::nullopt;
  if (!bytes) return {};
  return keep((column.base_type == "uuid" ? "" : "\\x") + runtime::to_hex(*bytes));
}

}  // namespace flexi::connectors::postgres
