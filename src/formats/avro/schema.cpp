// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/schema.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "formats/avro/numbers.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::avro {

using core::Result;

namespace {

constexpr std::size_t kMaxTypes = 100'000, kMaxNameBytes = 1'024;
/// In the order of Kind.
constexpr std::array<std::string_view, 13> kKindNames{"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                                      "string", "fixed",   "enum", "array", "map",   "record"};

struct LogicalName {
  std::string_view name;
  Kind kind;
  Logical logical;
  std::int64_t per_second = 0;
};
constexpr LogicalName kLogicalNames[] = {
    {"decimal", Kind::bytes, Logical::decimal},
    {"decimal", Kind::fixed, Logical::decimal},
    {"big-decimal", Kind::bytes, Logical::big_decimal},
    {"uuid", Kind::string, Logical::uuid},
    {"uuid", Kind::fixed, Logical::uuid},
    {"duration", Kind::fixed, Logical::duration},
    {"date", Kind::int32, Logical::date},
    {"time-millis", Kind::int32, Logical::time, 1'000},
    {"time-micros", Kind::int64, Logical::time, 1'000'000},
    {"timestamp-millis", Kind::int64, Logical::timestamp, 1'000},
    {"timestamp-micros", Kind::int64, Logical::timestamp, 1'000'000},
    {"timestamp-nanos", Kind::int64, Logical::timestamp, 1'000'000'000},
    {"local-timestamp-millis", Kind::int64, Logical::local_timestamp, 1'000},
    {"local-timestamp-micros", Kind::int64, Logical::local_timestamp, 1'000'000},
    {"local-timestamp-nanos", Kind::int64, Logical::local_timestamp, 1'000'000'000}};

/// Kafka Connect's converter has these in the property "connect.name".
constexpr LogicalName kDebeziumNames[] = {
    {"io.debezium.time.Date", Kind::int32, Logical::date},
    {"io.debezium.time.Time", Kind::int32, Logical::time, 1'000},
    {"io.debezium.time.MicroTime", Kind::int64, Logical::time, 1'000'000},
    {"io.debezium.time.NanoTime", Kind::int64, Logical::time, 1'000'000'000},
    {"io.debezium.time.Timestamp", Kind::int64, Logical::local_timestamp, 1'000},
    {"io.debezium.time.MicroTimestamp", Kind::int64, Logical::local_timestamp, 1'000'000},
    {"io.debezium.time.NanoTimestamp", Kind::int64, Logical::local_timestamp, 1'000'000'000},
    {"io.debezium.time.MicroDuration", Kind::int64, Logical::elapsed, 1'000'000},
    {"io.debezium.time.NanoDuration", Kind::int64, Logical::elapsed, 1'000'000'000},
    {kZonedTimestamp, Kind::string, Logical::none},
    {"io.debezium.data.VariableScaleDecimal", Kind::record, Logical::big_decimal},
    {"org.apache.kafka.connect.data.Date", Kind::int32, Logical::date},
    {"org.apache.kafka.connect.data.Time", Kind::int32, Logical::time, 1'000},
    {"org.apache.kafka.connect.data.Timestamp", Kind::int64, Logical::timestamp, 1'000}};

void read_debezium_type(Type& type) {
  const auto* found = std::ranges::find(kDebeziumNames, (*type.definition)["connect.name"].text, &LogicalName::name);
  if (found == std::end(kDebeziumNames) || found->kind != type.kind) return;
  const auto& fields = type.fields;
  const bool has_scale_and_value =
      fields.size() == 2 && fields[0].type->kind == Kind::int32 && fields[1].type->kind == Kind::bytes;
  if (type.kind == Kind::record && !has_scale_and_value) return;
  type.logical = found->logical;
  type.per_second = found->per_second;
  type.debezium_name = found->name;
}

core::Error invalid_schema(std::string_view problem, std::string_view name = {}) {
  auto message = "the Avro schema " + std::string(problem);
  if (!name.empty()) runtime::append_json_string(message += ' ', name.substr(0, 100));
  return core::invalid_argument(std::move(message));
}

Result<void> read_logical_type(Type& type) {
  const auto& json = *type.definition;
  if (type.kind == Kind::string && json[kJsonProperty].text == "true") type.logical = Logical::json;
  const auto name = json["logicalType"].text;
  const auto* found = std::ranges::find_if(kLogicalNames, [&](const auto& known) {
    return known.kind == type.kind && known.name == name;
  });
  if (found == std::end(kLogicalNames)) return core::ok();
  if (found->logical == Logical::decimal) {
    type.precision = parse_long(json["precision"].text).value_or(0);
    type.scale = json.find("scale") ? parse_long(json["scale"].text).value_or(-1) : 0;
    if (type.precision < 1 || type.scale < 0 || type.scale > type.precision) return core::ok();
    if (type.precision > kMaxPrecision) return invalid_schema("has a decimal of more than 1,000 digits");
  } else if (type.kind == Kind::fixed && type.size != (found->logical == Logical::uuid ? 16 : 12)) {
    return core::ok();
  }
  type.logical = found->logical;
  type.per_second = found->per_second;
  return core::ok();
}

std::string qualified_name(std::string_view name, std::string_view space) {
  return space.empty() || name.contains('.') ? std::string(name) : std::string(space).append(".").append(name);
}

}  // namespace

std::string Type::str() const {
  if (!debezium_name.empty()) return std::string(debezium_name);
  if (logical == Logical::decimal) return "decimal(" + std::to_string(precision) + "," + std::to_string(scale) + ")";
  if (logical != Logical::none)
    return std::string(logical == Logical::json ? "json" : (*definition)["logicalType"].text);
  if (kind != Kind::choice)
    return std::string(kKindNames[static_cast<std::size_t>(kind)]) + (name.empty() ? "" : " " + name);
  std::string text;
  for (const auto* branch : branches) {
    if (text.size() > 200) return text + " or others";
    text += (text.empty() ? "" : " or ") + branch->str();
  }
  return text;
}

bool Type::is_nullable() const { return kind == Kind::null || std::ranges::any_of(branches, &Type::is_nullable); }

const Type& Type::without_null() const {
  if (branches.size() != (is_nullable() ? 2U : 1U)) return *this;
  return *(branches.front()->kind == Kind::null ? branches.back() : branches.front());
}

Result<SchemaPtr> Schema::parse(std::string_view text, std::span<const std::string> references,
                                std::string_view listed) {
  auto schema = std::make_shared<Schema>();
  schema->listed_references_ = listed;
  for (const auto& reference : references) {
    FLEXI_TRY(schema->read_document(reference));
  }
  FLEXI_TRY(schema->read_document(text));
  schema->is_derived_ &= schema->root_->name == std::string(kDerivedNamespace) + ".Record";
  return SchemaPtr(std::move(schema));
}

Result<void> Schema::read_document(std::string_view text) {
  if (text.size() > kMaxSchemaBytes) return invalid_schema("has more than 4 MiB");
  auto& document = documents_.emplace_back();
  const auto* json = document.tree.parse(document.text = text);
  if (!json) return invalid_schema(JsonTree::kRefusal);
  FLEXI_TRY(root_, read_type(*json, ""));
  return core::ok();
}

Result<const Type*> Schema::read_type(const JsonValue& json, std::string_view space) {
  if (types_.size() == kMaxTypes) return invalid_schema("has more than 100,000 types");
  if (json.kind == JsonValue::Kind::array) {
    auto& choice = types_.emplace_back(Type{.kind = Kind::choice, .definition = &json});
    for (const auto& element : json) {
      FLEXI_TRY(const auto* branch, read_type(element, space));
      if (branch->kind == Kind::choice) return invalid_schema("has a union directly in a union");
      choice.branches.push_back(branch);
    }
    return &choice;
  }
  const bool is_object = json.kind == JsonValue::Kind::object;
  const auto& name = is_object ? json["type"] : json;
  if (name.kind != JsonValue::Kind::string)
    return is_object ? read_type(name, space) : invalid_schema("lacks the type of a field, an array or a map");
  const auto kind = static_cast<Kind>(std::ranges::find(kKindNames, name.text == "error" ? "record" : name.text) -
                                      kKindNames.begin());
  if (kind > (is_object ? Kind::record : Kind::string)) {
    auto found = named_.find(qualified_name(name.text, space));
    if (found == named_.end()) found = named_.find(name.text);
    if (found == named_.end()) return invalid_schema("uses the undefined type", name.text);
    is_derived_ = false;
    return found->second;
  }
  auto& type = types_.emplace_back(Type{.kind = kind, .definition = &json});
  if (kind == Kind::array || kind == Kind::map) {
    FLEXI_TRY(type.items, read_type(json[kind == Kind::array ? "items" : "values"], space));
  } else if (kind > Kind::string) {
    FLEXI_TRY(read_named(type, space));
  }
  FLEXI_TRY(read_logical_type(type));
  if (type.logical == Logical::none) read_debezium_type(type);
  return &type;
}

Result<void> Schema::read_named(Type& type, std::string_view space) {
  const auto& json = *type.definition;
  type.name = qualified_name(json["name"].text,
                             json["namespace"].kind == JsonValue::Kind::string ? json["namespace"].text : space);
  if (json["name"].text.empty() || type.name.size() > kMaxNameBytes)
    return invalid_schema("has a type without a name of 1 to 1,024 bytes");
  if (!named_.emplace(type.name, &type).second) return invalid_schema("has two types named", type.name);
  if (type.kind == Kind::fixed) {
    type.size = parse_long(json["size"].text).value_or(-1);
    if (type.size < 0) return invalid_schema("lacks the size of", type.name);
    return core::ok();
  }
  const auto& members = json[type.kind == Kind::record ? "fields" : "symbols"];
  if (members.kind != JsonValue::Kind::array) return invalid_schema("lacks the fields or symbols of", type.name);
  const auto dot = type.name.rfind('.');
  for (const auto& member : members) {
    if (type.kind == Kind::record) {
      FLEXI_TRY(read_field(type, member, std::string_view(type.name).substr(0, dot == std::string::npos ? 0 : dot)));
    }
    const auto name = type.kind == Kind::record ? type.fields.back().json_name : type.symbols.emplace_back(member.text);
    if (!type.positions.emplace(name, type.positions.size()).second)
      return invalid_schema("repeats the field or symbol", name);
  }
  return core::ok();
}

Result<void> Schema::read_field(Type& record, const JsonValue& json, std::string_view space) {
  const auto name = json["name"].text;
  if (name.empty()) return invalid_schema("has a field without a name in", record.name);
  FLEXI_TRY(const auto* type, read_type(json["type"], space));
  const auto json_name = json.find(kNameProperty) ? json[kNameProperty].text : name;
  is_derived_ &= type->kind == Kind::choice && json["default"].json == "null";
  std::string key;
  runtime::append_json_string(key, json_name);
  record.fields.push_back({.name = name,
                           .json_name = json_name,
                           .key = key + ':',
                           .type = type,
                           .default_value = json.find("default"),
                           .definition = &json});
  return core::ok();
}

}  // namespace flexi::formats::avro
