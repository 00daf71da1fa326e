// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/foreign_values.hpp"

#include <algorithm>

#include "drivers/changes/debezium/connect_type.hpp"
#include "drivers/changes/debezium/decimals.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::drivers::changes {

using runtime::JsonMember;

namespace {

enum class TypeFamily { other, bytes, decimal, date, time, json, bits, hstore };

TypeFamily family_of(std::string_view type) {
  if (type.ends_with(".hstore")) return TypeFamily::hstore;
  type.remove_prefix(type.starts_with('"'));
  const auto word = type.substr(0, type.find_first_of(" ([\""));
  if (word == "bytea" || word == "blob") return TypeFamily::bytes;
  if (word == "numeric" || word == "decimal" || word == "money") return TypeFamily::decimal;
  if (word == "time" || word == "timestamp" || word == "timestamptz" || word == "datetime" || word == "interval")
    return TypeFamily::time;
  if (word == "json" || word == "jsonb") return TypeFamily::json;
  return word == "date"     ? TypeFamily::date
         : word == "bit"    ? TypeFamily::bits
         : word == "hstore" ? TypeFamily::hstore
                            : TypeFamily::other;
}

/// "1234" is also the base64 of -2658824, unless that does not fit. Debezium sends an unconstrained numeric as a
/// structure.
bool may_be_encoded_decimal(const std::string& text, std::string_view declared) {
  const auto decoded = ConnectDecimal{.unscaled = text}.str();
  if (!decoded || text == "Infinity") return false;
  if (text.find_first_not_of("+0123456789eE") != text.npos) return true;
  if (declared == "numeric" || declared == "numeric[]") return false;
  declared.remove_prefix(declared.find('(') + 1);
  return std::ssize(*decoded) - decoded->starts_with('-') <=
         parse_int64(declared.substr(0, declared.find_first_of(",)"))).value_or(INT64_MAX);
}

/// Fits the values of one column.
struct ValueFitter {
  const ForeignOrigin& origin;
  const SqlType& type;
  TypeFamily family;
  const ConnectType* schema;

  /// @return what else the value may be; empty: nothing
  std::string_view other_meaning(const JsonNode& value) const {
    const auto& text = value.text;
    const bool is_string = value.kind == JsonNode::Kind::string, is_integer = !is_string && parse_int64(text);
    switch (family) {
      case TypeFamily::bytes: {
        const bool is_hex = text.size() % 2 == 0 && text.find_first_not_of("0123456789abcdef") == text.npos;
        const bool is_base64 =
            text.size() % 4 == 0 && text.find_first_of(" \t\r\n") == text.npos && runtime::base64_decode_any(text);
        return is_string && !text.empty() && (is_hex || is_base64) ? "encoded bytes" : "";
      }
      case TypeFamily::decimal:
        return !schema && (is_string ? may_be_encoded_decimal(text, type.declared) : !value["scale"].is_null())
                   ? "an encoded decimal"
                   : "";
      // 20260403 is a date.
      case TypeFamily::date: return is_integer && (origin.is_debezium || text.size() != 8) ? "a count of days" : "";
      case TypeFamily::time:
        return is_integer && (text != "0" || !type.base.starts_with("interval"))
                   ? "a count of milli-, micro- or nanoseconds"
                   : "";
      case TypeFamily::json:
        return !schema && is_string && runtime::is_json(text) ? "a string or, with ?events=debezium, JSON text" : "";
      case TypeFamily::bits:
        return !schema && is_string && origin.is_debezium && runtime::base64_decode(text) ? "encoded bits" : "";
      default: return "";
    }
  }

  /// The text of values that Debezium spells differently.
  std::optional<std::string> respelled(const JsonNode& value) const {
    if (family == TypeFamily::bits && (value.text == "true" || value.text == "false"))
      return value.text == "true" ? "1" : "0";
    if (family == TypeFamily::decimal && value.text == "POSITIVE_INFINITY") return "Infinity";
    if (family == TypeFamily::decimal && value.text == "NEGATIVE_INFINITY") return "-Infinity";
    if (family != TypeFamily::hstore) return std::nullopt;
    const auto object = value.kind == JsonNode::Kind::string ? JsonNode::parse(value.text) : value;
    if (!object || object->kind != JsonNode::Kind::object) return std::nullopt;
    std::string pairs;
    for (const auto& member : object->children) {
      if (member.kind == JsonNode::Kind::object || member.kind == JsonNode::Kind::array) return std::nullopt;
      pairs += (pairs.empty() ? "" : ", ") + element_literal({.kind = JsonNode::Kind::string, .text = member.name}) +
               "=>" + element_literal(member);
    }
    return pairs;
  }

  /// @return as other_meaning()
  std::string_view fit(JsonNode& value) const {
    if (value.kind == JsonNode::Kind::array) {
      for (auto& element : value.children)
        if (const auto meaning = fit(element); !meaning.empty()) return meaning;
      return "";
    }
    auto text = respelled(value);
    if (!text) return other_meaning(value);
    value = {.kind = JsonNode::Kind::string, .text = std::move(*text)};
    return "";
  }

  /// With events=debezium, a JSON column's values need no schema.
  std::optional<std::string> declared_json(const JsonNode& value) const {
    if (family != TypeFamily::json || !origin.is_declared) return std::nullopt;
    const ConnectType json{.kind = ConnectType::Kind::json},
        array{.kind = ConnectType::Kind::array, .children = {json}};
    return (value.kind == JsonNode::Kind::array ? array : json).decode(value);
  }

  const char* remedy() const {
    if (!schema)
      return "Send schemas (value.converter.schemas.enable=true), or add ?events=plain to take values as they are "
             "written";
    return family == TypeFamily::bytes ? "Set Debezium's binary.handling.mode to bytes"
                                       : "Give the column the type that it has on the source";
  }
};

}  // namespace

core::Result<JsonMember> ForeignValues::fit(const ForeignOrigin& origin, const JsonMember& field, const SqlType& type) {
  const auto family = family_of(type.base);
  if (family == TypeFamily::other || field.kind == JsonMember::Kind::null) return field;
  if (family == TypeFamily::json &&
      (origin.row_type ||
       field.kind != (type.base.ends_with("[]") ? JsonMember::Kind::array : JsonMember::Kind::string)))
    return field;
  const ValueFitter fitter{.origin = origin,
                           .type = type,
                           .family = family,
                           .schema = origin.row_type ? origin.row_type->find(field.name) : nullptr};
  const auto refusal = [&field](const std::string& problem) {
    return core::invalid_argument(runtime::cell_problem(field.name, field.text, problem));
  };
  if (fitter.schema && fitter.schema->kind == ConnectType::Kind::bits && type.base == "bit varying")
    return refusal("may have other leading zeros, because Debezium drops the length of a bit varying. To accept that, "
                   "make the column text");
  auto value = JsonNode::of(field);
  if (!value) return refusal("is nested too deeply");
  auto json = fitter.declared_json(*value);
  if (const auto meaning = json ? "" : fitter.fit(*value); !meaning.empty())
    return refusal("is ambiguous for the type " + std::string(type.declared) + ": it may be " + std::string(meaning) +
                   ". " + fitter.remedy());
  if (!parser_.parse("{\"\":" + (json ? *json : value->str()) + "}")) return refusal("cannot be read as JSON");
  const auto& fitted = parser_.members().front();
  return JsonMember{.name = field.name,
                    .kind = fitted.kind == JsonMember::Kind::null ? JsonMember::Kind::scalar : fitted.kind,
                    .text = fitted.text};
}

}  // namespace flexi::drivers::changes
