// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/table_schema.hpp"

#include <algorithm>
#include <vector>

#include "formats/avro/column_types.hpp"
#include "formats/avro/registry_client.hpp"
#include "formats/avro/standalone_schema.hpp"

namespace flexi::formats::avro {

namespace {

constexpr std::string_view kSchemaObject = "avro schema", kRegistrationObject = "avro registration";

/// Spells types as Parquet's option `types` does, so that nested values keep theirs:
/// list(struct("total":decimal(9,2))).
class TypeNotation {
 public:
  std::string of(const Type& optional) {
    constexpr std::size_t kMaxLevels = 12, kMaxBytes = 1 << 20;  // a named type may be used many times
    const auto& type = optional.without_null();
    if ((!type.items && type.fields.empty()) || type.logical != Logical::none)
      return type.kind == Kind::choice && open_.empty() ? std::string(kUnionType) : of_scalar(type);
    if (open_.size() == kMaxLevels || bytes_ > kMaxBytes || std::ranges::count(open_, &type) > 0) return "json";
    open_.push_back(&type);
    std::string text = type.items ? (type.kind == Kind::array ? "list(" : "map(text,") + of(*type.items) : "struct(";
    for (const auto& field : type.fields) {
      text += &field == type.fields.data() ? "\"" : ",\"";
      for (const char c : field.json_name) text.append(c == '"' ? 2 : 1, c);
      text.append("\":").append(of(*field.type));
    }
    open_.pop_back();
    bytes_ += text.size();
    return text + ")";
  }

 private:
  static std::string of_scalar(const Type& type) {
    const std::string unit = type.per_second > 1'000'000 ? "_ns" : "";
    if (type.logical == Logical::time) return "time" + unit;
    if (type.logical == Logical::timestamp || type.debezium_name == kZonedTimestamp) return "timestamptz" + unit;
    if (type.logical == Logical::local_timestamp) return "timestamp" + unit;
    switch (common_type_of(type)) {
      case rows::Type::integer: return type.kind == Kind::int32 ? "int32" : "int64";
      case rows::Type::text: return "text";
      case rows::Type::bytes: return "bytes";
      case rows::Type::date: return "date";
      case rows::Type::json: return "json";
      default: return type.str();
    }
  }

  std::vector<const Type*> open_;
  std::size_t bytes_ = 0;
};

}  // namespace

rows::Type common_type_of(const Type& type) {
  using Family = rows::Type;
  if (type.per_second > 1'000'000) return Family::text;  // databases would round nanoseconds
  if (type.debezium_name == kZonedTimestamp) return Family::timestamptz;
  switch (type.logical) {
    case Logical::elapsed: return Family::text;
    case Logical::decimal:
    case Logical::big_decimal: return Family::decimal;
    case Logical::uuid: return Family::uuid;
    case Logical::date: return Family::date;
    case Logical::time: return Family::time;
    case Logical::timestamp: return Family::timestamptz;
    case Logical::local_timestamp: return Family::timestamp;
    case Logical::duration:
    case Logical::json: return Family::json;
    case Logical::none: break;
  }
  switch (type.kind) {
    case Kind::boolean: return Family::boolean;
    case Kind::int32:
    case Kind::int64: return Family::integer;
    case Kind::float32:
    case Kind::float64: return Family::real;
    case Kind::bytes:
    case Kind::fixed: return Family::bytes;
    case Kind::string:
    case Kind::enumeration: return Family::text;
    default: return Family::json;
  }
}

std::string table_schema_of(const Schema& schema) {
  const auto& record = schema.root().without_null();
  if (record.kind != Kind::record && record.kind != Kind::choice) return {};
  rows::Schema table{.engine = "avro", .table = record.name.substr(record.name.rfind('.') + 1)};
  TypeNotation notation;
  for (const auto& field : record.fields) {
    const auto& type = field.type->without_null();
    if (type.is_nullable() && type.branches.size() < 2) continue;  // always null, so a later version decides its type
    const bool is_array = type.kind == Kind::array && common_type_of(type.items->without_null()) != rows::Type::json;
    const auto& element = is_array ? type.items->without_null() : type;
    const auto narrow = narrow_type_of(field);
    const bool is_narrow = narrow && narrow->family() == common_type_of(type);
    // No column is required, because a later version may drop its field.
    table.columns.push_back({.name = std::string(field.json_name),
                             .type = common_type_of(element),
                             .is_array = is_array,
                             .native_type = is_narrow ? narrow->str() : notation.of(type)});
  }
  const auto text = standalone_text(schema);
  if (text.empty()) return table.str();
  table.objects.push_back({.kind = std::string(kSchemaObject), .name = record.name, .definition = text});
  if (schema.has_references())
    table.objects.push_back({.kind = std::string(kRegistrationObject),
                             .name = record.name,
                             .definition = registration_of(schema)});
  return table.str();
}

std::string_view original_schema(const rows::Schema* table) {
  return table && !table->objects.empty() && table->objects.front().kind == kSchemaObject
             ? table->objects.front().definition
             : std::string_view();
}

std::string_view original_registration(const rows::Schema& table) {
  const auto found = std::ranges::find(table.objects, kRegistrationObject, &rows::NativeObject::kind);
  return found == table.objects.end() ? std::string_view() : found->definition;
}

}  // namespace flexi::formats::avro
