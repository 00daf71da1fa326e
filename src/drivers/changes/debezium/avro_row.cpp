// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/debezium/avro_row.hpp"

#include <algorithm>

#include "drivers/changes/debezium/decimals.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::drivers::changes {

namespace {

/// The branch of a union that is not null.
const JsonNode& avro_value_type(const JsonNode& type) {
  if (type.kind != JsonNode::Kind::array) return type;
  const auto found = std::ranges::find_if(type.children, [](auto& branch) { return branch.text != "null"; });
  return found == type.children.end() ? type : *found;
}

/// @param physical or the name of a record that was defined earlier
std::string connect_name_of(const JsonNode& avro, const std::string& physical) {
  if (avro["logicalType"].text == "decimal") return "org.apache.kafka.connect.data.Decimal";
  if (physical.ends_with("VariableScaleDecimal")) return "io.debezium.data.VariableScaleDecimal";
  // Bit strings and geometries are not converted.
  const auto& name = avro["connect.name"].text;
  if (physical == "bytes" || name.starts_with("io.debezium.data.geometry.")) return {};
  return name;
}

ConnectType connect_type_of(const JsonNode& declared) {
  const auto& avro = avro_value_type(declared);
  auto physical = avro.kind == JsonNode::Kind::object ? avro["type"].text : avro.text;
  if (physical == "array") return {.kind = ConnectType::Kind::array, .children = {connect_type_of(avro["items"])}};
  const auto name = connect_name_of(avro, physical);
  if (physical == "long") physical = "int64";
  if (physical == "record" || physical.contains('.')) physical = "struct";
  constexpr auto kString = JsonNode::Kind::string;
  auto type = ConnectType::of({.kind = JsonNode::Kind::object,
                               .children = {{"type", kString, physical}, {"name", kString, name}}});
  type.size = parse_int64(avro["scale"].text).value_or(0);
  type.precision = parse_int64(avro["precision"].text).value_or(0);
  return type;
}

}  // namespace

std::optional<ConnectType> avro_row_type(std::string_view avro_schema) {
  const auto envelope = JsonNode::parse(avro_schema);
  if (!envelope) return std::nullopt;
  // The first of them defines the record, and the other refers to it.
  for (const auto& member : avro_value_type(*envelope)["fields"].children) {
    const auto& fields = avro_value_type(member["type"])["fields"].children;
    if (fields.empty() || (member["name"].text != "before" && member["name"].text != "after")) continue;
    ConnectType row{.kind = ConnectType::Kind::structure, .digest = runtime::murmur64(avro_schema)};
    for (const auto& field : fields) {
      auto& column = row.children.emplace_back(connect_type_of(field["type"]));
      column.field = field["name"].text;
      column.is_filled = field["type"].kind != JsonNode::Kind::array || !field["default"].is_null();
    }
    return row;
  }
  return std::nullopt;
}

}  // namespace flexi::drivers::changes
