// SPDX-License-Identifier: Apache-2.0
// Format: the marker, one byte each for the kind, the cell and is_computed, and the text. It never leaves the process.

#include "expressions/packed_value.hpp"

#include <random>

#include "expressions/comparison.hpp"
#include "expressions/functions.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

namespace {

/// Random, so that no binary payload or key passes for a packed value.
const std::string& packed_marker() {
  static const auto kMarker = "\xff" + std::to_string(std::random_device()()) + std::to_string(std::random_device()());
  return kMarker;
}

/// Empty: it is neither a number nor a boolean.
std::string_view packed_digits(const PackedValue& value) {
  if (value.kind == Value::Kind::boolean) return value.text == "true" ? "1" : "0";
  return value.kind == Value::Kind::number ? value.text : "";
}

PackedValue unpacked_or_plain(std::string_view bytes) {
  return PackedValue::unpack(bytes).value_or(PackedValue{.text = bytes});
}

/// None: neither is a number or a boolean.
std::optional<int> compare_packed_numbers(const PackedValue& left, const PackedValue& right) {
  const auto left_digits = packed_digits(left), right_digits = packed_digits(right);
  if (left_digits.empty() != right_digits.empty()) return left_digits.empty() ? 1 : -1;
  if (left_digits.empty()) return std::nullopt;
  return compare_numbers(left_digits, right_digits);
}

std::string_view without_trailing_spaces(std::string_view text) {
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

}  // namespace

core::Result<std::string> PackedValue::pack(const Value& value, bool is_computed) {
  if (value.kind == Value::Kind::string && value.cell == Value::Cell::no) return std::string(value.text);
  auto bytes = packed_marker();
  bytes += {static_cast<char>(value.kind), static_cast<char>(value.cell), static_cast<char>(is_computed)};
  if (value.is_container()) {
    FLEXI_TRY(append_json(bytes, value));
  } else {
    bytes += value.text;
  }
  return bytes;
}

std::optional<PackedValue> PackedValue::unpack(std::string_view bytes) {
  constexpr std::size_t kHeaderBytes = 3;
  const auto& marker = packed_marker();
  if (bytes.size() < marker.size() + kHeaderBytes || !bytes.starts_with(marker)) return std::nullopt;
  bytes.remove_prefix(marker.size());
  return PackedValue{.kind = static_cast<Value::Kind>(bytes[0]),
                     .cell = static_cast<Value::Cell>(bytes[1]),
                     .is_computed = bytes[2] != 0,
                     .text = bytes.substr(kHeaderBytes)};
}

int compare_packed(std::string_view left, std::string_view right, Collation collation) {
  const auto a = unpacked_or_plain(left), b = unpacked_or_plain(right);
  if (const auto sign = compare_packed_numbers(a, b)) return *sign;
  if (collation == Collation::nocase) return runtime::in_lower_case(a.text).compare(runtime::in_lower_case(b.text));
  if (collation == Collation::rtrim) return without_trailing_spaces(a.text).compare(without_trailing_spaces(b.text));
  return a.text.compare(b.text);
}

int sort_packed(std::string_view left, std::string_view right, const Document& document) {
  const auto a = unpacked_or_plain(left), b = unpacked_or_plain(right);
  if (const auto sign = compare_packed_numbers(a, b)) return *sign;
  return sort_texts({.kind = a.kind, .cell = a.cell, .text = a.text}, {.kind = b.kind, .cell = b.cell, .text = b.text},
                    document);
}

}  // namespace flexi::expressions
