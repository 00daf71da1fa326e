// SPDX-License-Identifier: Apache-2.0
#include "expressions/comparison.hpp"

#include <algorithm>
#include <string>

namespace flexi::expressions {

namespace {

/// Whether it begins like 03.04.2026 or 2026/04/03.
bool has_four_digit_year(std::string_view text) {
  bool has_year = false;
  for (int part = 0; part < 3; ++part) {
    const auto length = std::min(text.find_first_not_of("0123456789"), text.size());
    if (length == 0 || length > 4) return false;
    has_year |= length == 4 && part != 1;
    text.remove_prefix(length);
    const auto separator = std::min(text.find_first_not_of("./- "), text.size());
    if (separator == 0 && part < 2) return false;
    text.remove_prefix(separator);
  }
  return has_year;
}

std::optional<TimeValue> read_ordered_date(const Value& text, const Document& document) {
  const auto options = document.cell_options(text);
  if (options.dates.empty()) return std::nullopt;
  const auto normalised = runtime::read_date(text.text, options);
  if (!normalised || !normalised.value()) return std::nullopt;
  return TimeValue::read(*normalised.value());
}

}  // namespace

std::optional<TimeValue> time_of(const Value& text, const Document& document) {
  const auto written = text.cell == Value::Cell::no ? text.text : runtime::trimmed(text.text);
  if (const auto time = TimeValue::read(written)) return time;
  if (document.entry().cell_format.empty() || !has_four_digit_year(written)) return std::nullopt;
  return read_ordered_date(text, document);
}

std::optional<TimeValue> expected_time_of(const Value& text, const Document& document) {
  const auto time = time_of(text, document);
  if (time || text.cell != Value::Cell::from_source) return time;
  return read_ordered_date(text, document);
}

bool may_be_time(std::string_view text) { return TimeValue::read(text) || has_four_digit_year(text); }

bool is_unread_date(const Value& text, const Value& other, const Document& document) {
  constexpr std::size_t kYearDigits = 4;
  if (!has_four_digit_year(text.text) || text.text.find_first_not_of("0123456789") == kYearDigits) return false;
  return !time_of(text, document) && time_of(other, document);
}

int compare_texts(const Value& left, const Value& right, const Document& document) {
  auto left_time = time_of(left, document);
  if (!left_time && left.cell == Value::Cell::no) return left.text.compare(right.text);
  const auto right_time = left_time ? expected_time_of(right, document) : time_of(right, document);
  if (right_time && !left_time) left_time = expected_time_of(left, document);
  if (left_time && right_time && left_time->kind == right_time->kind) return left_time->compare(*right_time);
  return left.text.compare(right.text);
}

int sort_texts(const Value& left, const Value& right, const Document& document) {
  const auto left_time = time_of(left, document), right_time = time_of(right, document);
  if (!left_time && !right_time) return left.text.compare(right.text);
  if (left_time && right_time && left_time->kind == right_time->kind) return left_time->compare(*right_time);
  const auto left_key = left_time ? left_time->sort_key() : std::string(left.text);
  const auto right_key = right_time ? right_time->sort_key() : std::string(right.text);
  return left_key.compare(right_key);  // a key is a time of its own kind, so they differ
}

Value without_type_wrapper(const Value& value, Arena& arena) {
  if (value.kind != Value::Kind::object || value.size != 1) return value;
  const auto& [name, literal, inner] = value.members().front();
  const bool has_text = inner.kind == Value::Kind::string;
  if (has_text && (name == "$date" || name == "$oid")) return Value::string(inner.text);
  if (name == "$date") {
    const auto json = text_of(value, arena);
    const auto time = json ? TimeValue::read(json.value()) : std::nullopt;
    return time ? Value::string(arena.keep(time->text())) : value;
  }
  const bool is_number =
      name == "$numberLong" || name == "$numberDecimal" || name == "$numberInt" || name == "$numberDouble";
  return is_number && has_text && runtime::is_json_number(inner.text) ? Value::number(inner.text) : value;
}

}  // namespace flexi::expressions
