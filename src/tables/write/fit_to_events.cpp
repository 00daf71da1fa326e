// SPDX-License-Identifier: Apache-2.0
#include "tables/write/fit_to_events.hpp"

#include <algorithm>

#include "drivers/changes/debezium/avro_row.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "rows/engine.hpp"

namespace flexi::tables {

using core::Result;
using drivers::changes::ChangeEvent;
using drivers::changes::ConnectType;

namespace {

Type plain_connect_type(const ConnectType& type) {
  if (type.physical == "boolean") return Type::boolean;
  if (type.physical.starts_with("int")) return Type::integer;
  if (type.physical.starts_with("float") || type.physical == "double") return Type::real;
  return type.name == "io.debezium.data.Uuid" ? Type::uuid : Type::text;
}

/// Empty: it is the widest of its family.
std::string sized_connect_type(const ConnectType& type) {
  if (type.physical == "float" || type.physical == "float32") return "float";
  const bool is_short = type.physical == "int8" || type.physical == "int16" || type.physical == "int32";
  return is_short ? std::string(type.physical) : "";
}

Type common_connect_type(const ConnectType& type) {
  using Kind = ConnectType::Kind;
  switch (type.kind) {
    case Kind::plain: return plain_connect_type(type);
    case Kind::bytes: return Type::bytes;
    case Kind::decimal:
    case Kind::variable_decimal: return Type::decimal;
    case Kind::date: return Type::date;
    case Kind::time: return Type::time;
    case Kind::timestamp: return Type::timestamp;
    case Kind::zoned_timestamp: return Type::timestamptz;
    case Kind::json:
    case Kind::map:
    case Kind::structure: return Type::json;
    default: return Type::other;
  }
}

Column column_of_field(const ConnectType& field, const ChangeEvent& event) {
  auto column = connect_column(field);
  // Only MySQL's tables have no schema, and its TIME can be negative or 838 hours.
  if (column.type == Type::time && event.schema.empty()) column.type = Type::other;
  return column;
}

/// Only numbers widen. After any other change of a type, a value that does not fit makes the mirror wait.
void widen_to_field(Column& column, const Column& wanted) {
  if (column.type != Type::integer && column.type != Type::decimal && column.type != Type::real) return;
  const auto own = NearestType::declared(column, kConnectEngine).type;
  const auto covering = rows::covering_type(own, NearestType::declared(wanted, kConnectEngine).type);
  if (!covering || covering == own) return;
  const auto& element = column.is_array ? covering->children.front() : *covering;
  column.type = element.family();
  column.native_type = element == rows::DataType::widest(column.type) ? "" : element.str();
}

Schema with_fields_of(const ChangeEvent& event, const ConnectType& row, Schema definition) {
  for (const auto& field : row.children) {
    auto wanted = column_of_field(field, event);
    const auto known = std::ranges::find(definition.columns, wanted.name, &Column::name);
    if (known == definition.columns.end()) definition.columns.push_back(std::move(wanted));
    else widen_to_field(*known, wanted);
  }
  return definition;
}

Result<void> check_event_names(const Schema& definition) {
  const auto is_invalid = [](const std::string& name) { return name.empty() || name.contains('\0'); };
  if (definition.columns.empty() || std::ranges::any_of(definition.columns, is_invalid, &Column::name))
    return core::invalid_argument("the event's schema must name its fields");
  for (const auto& name : definition.key)
    if (!definition.find(name))
      return core::invalid_argument("the key's field \"" + name +
                                    "\" is not in the event's schema: create the table yourself");
  return core::ok();
}

}  // namespace

Column connect_column(const ConnectType& field) {
  constexpr std::int64_t kMaxDigits = 1000, kUndeclaredDigits = 38;
  const bool is_array = field.kind == ConnectType::Kind::array;
  const auto& element = is_array ? field.children.front() : field;
  Column column{.name = field.field, .type = common_connect_type(element), .is_array = is_array};
  const auto precision = element.precision > 0 ? element.precision : kUndeclaredDigits;
  const auto scale = element.size.value_or(-1);
  if (element.kind == ConnectType::Kind::decimal && scale >= 0 && scale <= precision && precision <= kMaxDigits)
    column.native_type = "decimal(" + std::to_string(precision) + "," + std::to_string(scale) + ")";
  if (element.kind == ConnectType::Kind::plain) column.native_type = sized_connect_type(element);
  return column;
}

const ConnectType* EventTables::row_type_of(const ChangeEvent& event, std::string_view schema) {
  if (event.kind == ChangeEvent::Kind::none) return nullptr;
  if (event.row_type || !event.is_debezium) return event.row_type;
  if (schema != avro_schema_) {
    avro_schema_ = schema;
    avro_row_.reset();
    if (const auto parsed = Schema::parse(schema);
        parsed && rows::engine_named(parsed.value().engine).has_avro_schema && !parsed.value().objects.empty())
      avro_row_ = drivers::changes::avro_row_type(parsed.value().objects.front().definition);
  }
  return avro_row_ ? &*avro_row_ : nullptr;
}

bool EventTables::is_known(const ChangeEvent& event, const ConnectType& row) const {
  const auto found = digests_.find(event.mark.source);
  return found != digests_.end() && found->second == row.digest;
}

void EventTables::remember(const ChangeEvent& event, const ConnectType& row) {
  digests_[event.mark.source] = row.digest;
}

Result<bool> EventTables::exists(const std::string& table) {
  const Schema no_source;
  FLEXI_TRY(const auto opened, store_.open(table, &no_source));
  return opened->definition().exists();
}

Result<std::optional<ControlEvent>> EventTables::plan(const std::string& table, const ChangeEvent& event,
                                                      const ConnectType& row) {
  Schema former{
      .engine = std::string(kConnectEngine), .origin = "change events", .schema = event.schema, .table = event.table};
  for (const auto& field : event.key) former.key.emplace_back(field.name);
  FLEXI_TRY(const bool is_there, exists(table));
  if (is_there) {
    FLEXI_TRY(auto entry, store_.load_entry(table));
    former = std::move(entry.definition);
  }
  if (former.engine != kConnectEngine) return std::nullopt;
  auto wanted = with_fields_of(event, row, former);
  FLEXI_TRY(check_event_names(wanted));
  if (is_there) check_columns(table, former, row);
  if (wanted == former) return std::nullopt;
  return ControlEvent{.kind = is_there ? ControlEvent::Kind::alter : ControlEvent::Kind::snapshot,
                      .definition = std::move(wanted)};
}

void EventTables::check_columns(const std::string& table, const Schema& former, const ConnectType& row) const {
  bool may_be_renamed = false;
  for (const auto& column : former.columns) {
    if (row.find(column.name)) continue;
    may_be_renamed = true;
    diagnostics_.report(drivers::changes::dropped_column(table, column.name));
  }
  for (const auto& field : row.children)
    if (!former.find(field.field) && (field.is_filled || may_be_renamed))
      diagnostics_.report("column-unfilled"_code,
                          "the new column \"" + field.field + "\" of " + table +
                              " is NULL in the existing rows, although it may have values on the source",
                          "fill it, or let Debezium take a new snapshot");
}

}  // namespace flexi::tables
