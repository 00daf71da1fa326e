// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/event_writer.hpp"

#include <algorithm>
#include <charconv>

#include "core/timestamp.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

namespace {

void append_number(std::string& out, std::string_view before, std::uint64_t number) {
  char digits[20];
  out.append(before).append(digits, std::to_chars(digits, digits + sizeof digits, number).ptr);
}

}  // namespace

core::Result<RowLayout> RowLayout::of(Catalog& catalog, const std::string& database, const CapturedTable& table, const std::vector<RelationColumn>& columns,
                                      const std::vector<std::string>& key) {
  RowLayout layout;
  layout.has_key = !key.empty() && std::ranges::all_of(key, [&](auto& name) { return std::ranges::count(columns, name, &RelationColumn::name) > 0; });
  for (const auto& column : columns) {
    FLEXI_TRY(const auto type, catalog.type(column.type));
    layout.fields.push_back({column, runtime::JsonWriter().value(column.name).take(), type, layout.has_key && std::ranges::count(key, column.name) > 0});
  }
  runtime::JsonWriter source;
  layout.source = source.begin_object().field("connector", "postgresql").field("db", database).field("schema", table.schema).field("table", table.name).take();
  return layout;
}

void EventWriter::append_row(std::string& out, const RowLayout& layout, const Tuple* row, auto is_wanted) {
  if (!row) return void(out += "null");
  out += '{';
  for (std::size_t i = 0; i < layout.fields.size(); ++i) {
    const auto& field = layout.fields[i];
    const auto& cell = (*row)[i];
    if (cell.kind == TupleCell::Kind::unchanged || !is_wanted(field)) continue;
    out.append(field.quoted_name).push_back(':');
    cell.kind == TupleCell::Kind::null ? void(out += "null") : append_json_value(out, cell.text, field.type);
    out += ',';
  }
  if (out.back() == ',') out.pop_back();
  out += '}';
}

/// Appends nothing if no column is wanted.
void EventWriter::append_names(std::string_view member, const RowLayout& layout, const Tuple& row, auto is_wanted) {
  bool has_begun = false;
  for (std::size_t i = 0; i < layout.fields.size(); ++i)
    if (is_wanted(layout.fields[i], row[i])) value_.append(std::exchange(has_begun, true) ? "," : member).append(layout.fields[i].quoted_name);
  if (has_begun) value_ += ']';
}

bool EventWriter::add(const RowLayout& layout, const RowEvent& event) {
  const auto* keyed = !layout.has_key ? nullptr : event.after ? event.after : event.before;
  key_.clear();
  append_row(key_, layout, keyed, [](auto& field) { return field.is_key; });
  value_.assign("{\"op\":\"").append(1, event.op).append("\",\"key\":").append(key_).append(",\"before\":");
  append_row(value_, layout, event.before, [&event](auto& field) { return event.is_before_whole || field.column.is_identity; });
  append_row(value_.append(",\"after\":"), layout, event.after, [](auto&) { return true; });
  const auto is_json_null = [](auto& field, auto& cell) { return field.type.kind == ValueType::Kind::json && cell.text == "null"; };
  if (event.before && !layout.has_key) append_names(",\"before_json_nulls\":[", layout, *event.before, is_json_null);
  if (event.after) {
    append_names(",\"unchanged\":[", layout, *event.after, [](auto&, auto& cell) { return cell.kind == TupleCell::Kind::unchanged; });
    append_names(",\"json_nulls\":[", layout, *event.after, is_json_null);
  }
  value_.append(",\"source\":").append(layout.source).append(event.transaction == 0 ? ",\"snapshot\":true" : ",\"snapshot\":false");
  append_number(value_, ",\"ts_ms\":", static_cast<std::uint64_t>(core::to_unix_micros(event.time) / 1000));
  append_number(value_, ",\"lsn\":", event.lsn);
  if (event.transaction != 0) append_number(value_, ",\"ordinal\":", event.ordinal), append_number(value_, ",\"txId\":", event.transaction);
  value_ += "}}";

  core::Origin origin{.partition = partition_, .sequence = ++position_.count};
  if (intake_.needs_dedup_keys()) origin.dedup_key = dedup_key_.assign(partition_).append(" ").append(std::to_string(position_.count));
  return intake_.add({.value = value_, .key = keyed ? std::optional<std::string_view>(key_) : std::nullopt}, origin);
}

}  // namespace flexi::connectors::postgres
