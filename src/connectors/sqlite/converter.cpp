// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/converter.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "connectors/sqlite/row_format.hpp"
#include "runtime/text/json.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using tables::Type;

namespace {

/// "-0.0190e5" → "19"
std::string significant_digits(std::string_view number) {
  std::string digits;
  for (const char c : number.substr(0, number.find_first_of("eE")))
    if (c != '-' && c != '.' && (c != '0' || !digits.empty())) digits += c;
  return digits.substr(0, digits.find_last_not_of('0') + 1);
}

/// Whether a numeric affinity would convert it.
bool looks_numeric(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\n\v\f\r";
  text = text.substr(0, text.find_last_not_of(kSpaces) + 1);
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  if (text.starts_with('+') || text.starts_with('-')) text.remove_prefix(1);
  double number = 0;
  return text.find_first_of("0123456789.") == 0 && std::from_chars(text.begin(), text.end(), number).ptr == text.end();
}

std::string bytes_of_hex(std::string_view text) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  std::string bytes;
  for (std::size_t i = 2; i < text.size(); i += 2) bytes += static_cast<char>(digit(text[i]) * 16 + digit(text[i + 1]));
  return bytes;
}

bool is_infinity(std::string_view text) { return text == "Infinity" || text == "-Infinity"; }

Value of_boolean(std::string_view text, const Column& column) {
  return column.affinity == Affinity::text ? text_value(text) : integer_value(text == "true");
}

}  // namespace

void Converter::begin_row(const Context& context) {
  context_ = context;
  texts_.clear();
}

Result<Value> Converter::convert(const runtime::JsonMember& field, const Column& column) {
  auto value = of_field(field, column);
  if (!value) value.error().message = runtime::cell_problem(column.name, field.text, value.error().message);
  return value;
}

Result<Value> Converter::of_field(const runtime::JsonMember& field, const Column& column) {
  using Kind = runtime::JsonMember::Kind;
  const auto marks_json_null = [&field](auto& object) {
    return object.kind == tables::kJsonNullKind && object.name == field.name;
  };
  if (field.kind == Kind::null)
    return context_.schema && std::ranges::any_of(context_.schema->objects, marks_json_null)
               ? text_value("null")
               : Value();
  if (field.kind == Kind::string)
    return of_string(field.text, column, context_.schema ? context_.schema->find(field.name) : nullptr);
  if (field.kind == Kind::scalar)
    return field.text == "true" || field.text == "false"
               ? of_boolean(field.text, column)
               : of_number(field.text, column);
  return context_.is_document && column.hint != Type::json
             ? of_extended_json(field.text, column)
             : text_value(field.text);
}

Result<Value> Converter::of_string(std::string_view text, const Column& column, const tables::Column* source) {
  const auto type = !source ? column.hint : source->is_array ? Type::text : source->type;
  if (context_.cells && context_.cells->is_null(text)) return Value();
  if (context_.is_csv_row && text.empty() && type != Type::text) return Value();
  const bool is_mixed = source && type == Type::other && context_.schema->engine == kEngine;
  if ((type == Type::bytes || is_mixed) && is_hex_bytes(text)) return blob_value(keep(bytes_of_hex(text)));
  if (type == Type::json && !(context_.is_csv_row && runtime::is_json(text)))
    return text_value(keep(runtime::JsonWriter().value(text).take()));
  if ((type == Type::real || type == Type::decimal) && is_infinity(text) && column.affinity != Affinity::text)
    return real_value(text.starts_with('-') ? -HUGE_VAL : HUGE_VAL);
  return context_.cells && !source ? of_cell(text, column) : of_text(text, column);
}

Result<Value> Converter::of_cell(std::string_view text, const Column& column) {
  const auto type = column.hint;
  if (type == Type::boolean && (text == "true" || text == "false")) return of_boolean(text, column);
  if ((type == Type::integer || type == Type::decimal || type == Type::real) && text != "NaN" && !is_infinity(text)) {
    if (looks_numeric(text) && !runtime::is_json_number(text)) return of_text(text, column);
    FLEXI_TRY(auto number, runtime::read_number(text, *context_.cells));
    return of_number(keep(std::move(number)), column);
  }
  const bool is_iso = text.size() >= 10 && text[4] == '-' && text[7] == '-';
  if ((type == Type::date || type == Type::timestamp || type == Type::timestamptz) && !is_iso &&
      !context_.cells->dates.empty()) {
    FLEXI_TRY(auto date, runtime::read_date(text, *context_.cells));
    if (date) return text_value(keep(std::move(*date)));
  }
  return of_text(text, column);
}

Result<Value> Converter::of_text(std::string_view text, const Column& column) const {
  if (column.affinity == Affinity::text || column.affinity == Affinity::none || !looks_numeric(text))
    return text_value(text);
  // A column that is declared STRING or UUID is numeric too, but "1e5" is no number there.
  const bool is_for_numbers = column.hint == Type::integer || column.hint == Type::decimal || column.hint == Type::real;
  if (runtime::is_json_number(text)) {
    auto number = of_number(text, column);
    if (!number || is_for_numbers || text == std::to_string(number.value().integer) ||
        (text == real_text(number.value().real) && !text.ends_with(".0")))
      return number;
  }
  return core::conflict("would become a number in a column of type " + column.declared +
                        ": declare it TEXT, or convert the value in a step");
}

Result<Value> Converter::of_number(std::string_view text, const Column& column) const {
  if (column.affinity == Affinity::text) return text_value(text);
  std::int64_t integer = 0;
  const auto whole = std::from_chars(text.begin(), text.end(), integer);
  const bool is_integer = whole.ec == std::errc() && whole.ptr == text.end();
  if (is_integer && column.affinity != Affinity::real) return integer_value(integer);
  double real = 0;
  const bool is_in_range = std::from_chars(text.begin(), text.end(), real).ec == std::errc();
  const bool becomes_integer =
      column.affinity == Affinity::numeric && std::abs(real) >= 0x1p53 && std::abs(real) < 0x1p63;
  const auto stored = becomes_integer ? std::to_string(static_cast<std::int64_t>(real)) : real_text(real);
  if (is_in_range && significant_digits(stored) == significant_digits(text)) return real_value(real);
  if (column.affinity == Affinity::none) return text_value(text);
  if (is_in_range && may_round_) return real_value(real);
  return core::conflict("would be rounded in a column of type " + column.declared + ": declare it TEXT" +
                        (is_in_range ? ", or add ?round=yes" : ""));
}

Result<Value> Converter::of_extended_json(std::string_view object, const Column& column) {
  if (!parser_.parse(object) || parser_.members().size() != 1 ||
      parser_.members().front().kind != runtime::JsonMember::Kind::string)
    return text_value(object);
  const auto name = parser_.members().front().name, text = keep(std::string(parser_.members().front().text));
  if (name.starts_with("$number"))
    return runtime::is_json_number(text) ? of_number(text, column) : of_string(text, column, nullptr);
  return name == "$oid" || name == "$date" || name == "$uuid" ? of_text(text, column) : text_value(object);
}

}  // namespace flexi::connectors::sqlite
