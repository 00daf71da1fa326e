// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/scalar_encoder.hpp"

#include <cstdint>
#include <optional>
#include <utility>

#include "formats/avro/binary.hpp"
#include "formats/avro/numbers.hpp"
#include "formats/avro/text_forms.hpp"

namespace flexi::formats::avro {

namespace {

std::optional<std::int64_t> integer_for(const Type& type, const JsonValue& value, Fit fit) {
  const bool is_temporal = type.logical != Logical::none;
  if (is_temporal && value.kind == JsonValue::Kind::string)
    return type.debezium_name.empty() ? temporal_count(value.text, type.logical, type.per_second)
                                      : debezium_count(value.text, type);
  if (value.kind != JsonValue::Kind::number || (is_temporal && fit < Fit::counts)) return std::nullopt;
  const auto number = parse_long(value.text);
  return number || fit == Fit::natural ? number : parse_long(ExactNumber::of(value.text).unscaled(19, 0).value_or(""));
}

template <class Real>
bool encode_real(const JsonValue& value, Fit fit, std::string& out) {
  const bool is_number = value.kind == JsonValue::Kind::number;
  if (fit == Fit::natural && (!is_number || value.text.find_first_of(".eE") == value.text.npos)) return false;
  std::optional<Real> real = is_number ? exact_real<Real>(value.text) : std::optional<Real>(special_real(value.text));
  if (!real && is_number && fit == Fit::schema) real = exact_real<double>(value.text);
  if (real) out.append(reinterpret_cast<const char*>(&*real), sizeof(Real));
  return real.has_value();
}

std::optional<std::string> decimal_bytes(const Type& type, std::string_view text, Fit fit) {
  const auto number = ExactNumber::of(text);
  const bool has_own_scale = type.logical == Logical::big_decimal;
  const auto scale = has_own_scale ? number.written_scale : type.scale;
  const auto unscaled = number.unscaled(has_own_scale ? kMaxPrecision : type.precision, scale);
  if (!unscaled || scale > kMaxPrecision || type.size > kMaxPrecision ||
      (fit == Fit::natural && scale != number.written_scale))
    return std::nullopt;
  auto bytes = twos_complement(*unscaled);
  if (std::ssize(bytes) < type.size)
    bytes.insert(0, static_cast<std::size_t>(type.size) - bytes.size(), unscaled->starts_with('-') ? '\xff' : '\0');
  if (!has_own_scale) return bytes;
  std::string both;
  if (type.kind == Kind::record) append_long(both, scale);  // Debezium's order
  append_bytes(both, bytes);
  if (type.kind != Kind::record) append_long(both, scale);
  return both;
}

std::optional<std::string> duration_bytes(const JsonValue& value) {
  std::string bytes;
  for (const auto part : kDurationParts) {
    const auto count = parse_long(value[part].json).value_or(-1);
    if (!std::in_range<std::uint32_t>(count) || value.size != kDurationParts.size()) return std::nullopt;
    bytes.append(reinterpret_cast<const char*>(&count), sizeof(std::uint32_t));
  }
  return bytes;
}

std::optional<std::string> bytes_for(const Type& type, const JsonValue& value, Fit fit) {
  if (fit == Fit::schema && value.kind == JsonValue::Kind::string) return parse_default_bytes(value.text);
  switch (type.logical) {
    case Logical::decimal:
    case Logical::big_decimal:
      return value.kind == JsonValue::Kind::number ? decimal_bytes(type, value.text, fit) : std::nullopt;
    case Logical::duration: return duration_bytes(value);
    case Logical::uuid: return parse_uuid(value.text);
    default: return parse_bytes(value.text);
  }
}

}  // namespace

bool encode_scalar(const Type& type, const JsonValue& value, Fit fit, std::string& out) {
  const bool is_string = value.kind == JsonValue::Kind::string;
  switch (type.kind) {
    case Kind::null: return value.kind == JsonValue::Kind::null;
    case Kind::boolean:
      if (value.kind != JsonValue::Kind::boolean) return false;
      out += static_cast<char>(value.text == "true");
      return true;
    case Kind::int32:
    case Kind::int64: {
      const auto number = integer_for(type, value, fit);
      if (!number || (type.kind == Kind::int32 && !std::in_range<std::int32_t>(*number))) return false;
      append_long(out, *number);
      return true;
    }
    case Kind::float32: return encode_real<float>(value, fit, out);
    case Kind::float64: return encode_real<double>(value, fit, out);
    case Kind::bytes:
    case Kind::fixed: {
      const auto bytes = bytes_for(type, value, fit);
      if (!bytes || (type.kind == Kind::fixed && std::ssize(*bytes) != type.size)) return false;
      if (type.kind == Kind::bytes) append_long(out, std::ssize(*bytes));
      out += *bytes;
      return true;
    }
    case Kind::string: {
      const auto logical = fit == Fit::schema ? Logical::none : type.logical;
      if (logical == Logical::json ? fit == Fit::natural
                                   : !is_string || (logical == Logical::uuid && !parse_uuid(value.text)))
        return false;
      append_bytes(out, logical == Logical::json ? value.json : value.text);
      return true;
    }
    case Kind::record: {
      if (type.logical != Logical::big_decimal || value.kind != JsonValue::Kind::number) return false;
      const auto fields = decimal_bytes(type, value.text, fit);
      if (fields) out += *fields;
      return fields.has_value();
    }
    case Kind::enumeration: {
      const auto symbol = type.positions.find(value.text);
      if (!is_string || symbol == type.positions.end()) return false;
      append_long(out, static_cast<std::int64_t>(symbol->second));
      return true;
    }
    default: return false;
  }
}

}  // namespace flexi::formats::avro
