// SPDX-License-Identifier: Apache-2.0
#include "tables/values/converter.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

#include "rows/decimal_text.hpp"
#include "rows/engine.hpp"
#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/text/cell_format.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/date_time.hpp"
#include "runtime/values/numbers.hpp"
#include "tables/values/binary_values.hpp"
#include "tables/values/json_null.hpp"
#include "tables/values/unchanged_values.hpp"

namespace flexi::tables {

using core::Result;
using rows::holds_dates;
using rows::holds_numbers;
using runtime::JsonMember;

namespace {

constexpr std::string_view kLowerHexDigits = "0123456789abcdef", kAnyHexDigits = "0123456789abcdefABCDEF";

bool is_non_finite(std::string_view text) { return text == "NaN" || text == "Infinity" || text == "-Infinity"; }
Value as_text(std::string_view text) { return {Value::Kind::text, text}; }

bool is_hex(std::string_view text, std::string_view digits) {
  return text.starts_with("\\x") && text.size() % 2 == 0 && text.find_first_not_of(digits, 2) == text.npos;
}

bool resembles_non_finite(std::string_view text) {
  const auto word = runtime::in_lower_case(runtime::trimmed(text));
  return word == "nan" || word.ends_with("inf") || word.ends_with("infinity");
}

std::optional<Value> read_switch(std::string_view text) {
  const auto word = runtime::in_lower_case(runtime::trimmed(text));
  auto flag = runtime::parse_switch(word);
  if (word == "t" || word == "y") flag = true;
  if (word == "f" || word == "n") flag = false;
  if (!flag) return std::nullopt;
  return Value{Value::Kind::boolean, *flag ? "true" : "false"};
}

/// A server's integer takes only digits, but other programs write whole numbers like true, 9.00 or 1e+15.
Value as_integer(Value value, Converter& converter) {
  const auto text = value.text;
  if (value.kind == Value::Kind::boolean) return {Value::Kind::number, text == "true" ? "1" : "0"};
  if (value.kind != Value::Kind::number) return value;
  if (std::ranges::none_of(text, [](char c) { return c == '.' || c > '9'; })) return value;
  constexpr std::int64_t kMaxDigits = 19;
  auto digits = runtime::ExactNumber::of(text).unscaled(kMaxDigits, 0);
  return digits ? Value{Value::Kind::number, converter.keep(std::move(*digits))} : value;
}

bool has_dynamic_types(const Schema* source) { return source && rows::engine_named(source->engine).has_dynamic_types; }

/// Whether the numbers of a source's column are Unix times.
bool has_unix_times(const Schema& source, const Column* column) {
  if (!column || !has_dynamic_types(&source)) return false;
  return holds_dates(column->type) || rows::stored_times_of(source, column->name);
}

/// A column without a zone holds stored times in UTC, and a server may ignore the zone of a value for it.
std::optional<std::string> stored_time_in_utc(const Schema& source, const JsonMember& field) {
  if (!rows::stored_times_of(source, field.name)) return std::nullopt;
  const auto* column = source.find(field.name);
  if (!column || runtime::in_lower_case(column->native_type) == "date") return std::nullopt;  // it would change its day
  auto time = rows::parse_stored_time(field.text);
  if (!time || time->form != runtime::DateTime::Form::utc) return std::nullopt;
  std::string text;
  time->append_to(text);
  return text;
}

}  // namespace

NullIf usual_null_rule(Type type) {
  if (type == Type::text) return NullIf::never;
  return holds_numbers(type) || holds_dates(type) || type == Type::boolean ? NullIf::blank_cell : NullIf::empty_cell;
}

bool is_distant_date(std::string_view text) {
  if (text.ends_with("infinity")) return text == "infinity" || text == "-infinity";
  const bool has_long_year = text.size() > 10 && text[4] != '-' && text.find_first_not_of("0123456789") > 4;
  return (has_long_year || text.ends_with(" BC")) && runtime::DateTime::parse_extended(text);
}

void EmptyOption::describe(runtime::OptionVisitor& v) {
  v.field("empty", name,
          "null: an empty CSV cell in a text column, and an empty JSON string in a number, date or boolean column, are "
          "NULL; text: both are empty text",
          {.one_of = "auto, null, text"});
}

Result<void> Converter::begin_row(const rows::Row& row) {
  if (!texts_.empty()) texts_.clear();
  is_change_ = false;
  has_cells_ = row.is_csv_row;
  if (row.cell_format != cell_format_) {
    cell_format_ = row.cell_format;
    cells_ = runtime::with_cell_format(own_cells_, cell_format_);
  }
  FLEXI_TRY(source_, schemas_.get(row.schema));
  return core::ok();
}

void Converter::begin_change(const Schema* source) {
  if (!texts_.empty()) texts_.clear();
  is_change_ = true;
  has_cells_ = false;
  source_ = source;
}

Result<Value> Converter::convert(const JsonMember& field, const ColumnRules& column) {
  const auto text = field.text;
  switch (field.kind) {
    case JsonMember::Kind::null: return of_null(field.name, column);
    case JsonMember::Kind::array:
    case JsonMember::Kind::object: {
      FLEXI_TRY(check_elements(text, column));
      return Value{Value::Kind::json, text};
    }
    case JsonMember::Kind::string:
      if (is_null(text, column)) return Value();
      if (may_decode_bytes(text, column.type)) {
        const ValueOrigin origin{source_column(field.name), has_dynamic_types(source_)};
        FLEXI_TRY(const auto decoded, decode_bytes(text, origin, column, *this));
        if (decoded && is_parsed_scalar(column.type)) return read(decoded->text, column);
        if (decoded) return *decoded;
      }
      if (column.typing == Typing::dynamic) return of_dynamic_string(field, column);
      if (column.type == Type::timestamp && source_ && !is_change_)
        if (auto time = stored_time_in_utc(*source_, field)) return as_text(keep(std::move(*time)));
      return of_string(field, column);
    case JsonMember::Kind::scalar: break;
  }
  const bool is_server_integer = column.typing == Typing::server && column.type == Type::integer;
  if (text == "true" || text == "false") {
    const Value flag{Value::Kind::boolean, text};
    return is_server_integer ? as_integer(flag, *this) : flag;
  }
  if (text == "null") return Value{Value::Kind::json, text};
  if (is_server_integer) return as_integer({Value::Kind::number, text}, *this);
  if (column.is_duration) return read_duration(text);
  if (!holds_dates(column.type) || column.typing == Typing::dynamic) return Value{Value::Kind::number, text};
  if (source_ && has_unix_times(*source_, source_column(field.name)))
    if (auto time = rows::unix_time_text(text)) return as_text(keep(std::move(*time)));
  if (column.typing == Typing::client) return read_date(text, column);  // 20260403
  return Value{Value::Kind::number, text};
}

Value Converter::of_null(std::string_view field, const ColumnRules& column) const {
  if (!source_ || !takes_json_null(column)) return {};
  return rows::is_json_null(*source_, field) ? Value{Value::Kind::json, "null"} : Value();
}

bool Converter::is_null(std::string_view text, const ColumnRules& column) const {
  if (cells_.is_null(text)) return true;
  if (runtime::has_byte(text, [](auto bytes) { return (bytes != ' ') & (bytes != '\t'); })) return false;
  auto rule = column.null_if;
  if (empty_.name == "null") {
    const bool has_no_text = usual_null_rule(column.type) == NullIf::blank_cell;
    rule = std::max(rule, has_no_text ? NullIf::blank_string : NullIf::empty_cell);
  } else if (empty_.name == "text") {
    rule = std::min(rule, column.type == Type::text ? NullIf::never : NullIf::blank_cell);
  }
  if (!has_cells_) return rule == NullIf::blank_string;
  return rule >= (text.empty() ? NullIf::empty_cell : NullIf::blank_cell);
}

Value Converter::as_json(std::string_view text) {
  if (has_cells_ && runtime::is_json(text)) return {Value::Kind::json, text};
  runtime::append_json_string(texts_.emplace_back(), text);
  return {Value::Kind::json, texts_.back()};
}

Value Converter::change_nul(Value value, const ColumnRules& column) {
  if (column.type == Type::bytes) return value;
  std::optional<std::string> changed;
  if (value.kind == Value::Kind::text) changed = nul_.of_text(value.text);
  if (value.kind == Value::Kind::json) changed = nul_.of_json(value.text);
  if (changed) value.text = keep(std::move(*changed));
  return value;
}

Value Converter::of_hex(std::string_view text) {
  auto& bytes = texts_.emplace_back();
  for (std::size_t at = 2; at < text.size(); at += 2) {
    unsigned char byte = 0;
    std::from_chars(text.data() + at, text.data() + at + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  return {Value::Kind::bytes, bytes};
}

bool Converter::is_json_text(const JsonMember& field) {
  const auto* origin = source_column(field.name);
  if (!origin || !rows::may_hold_json_text(*origin, rows::engine_named(source_->engine))) return false;
  // In a column of mixed types, the string "12" differs from the number.
  const bool is_nested = field.text.starts_with('{') || field.text.starts_with('[');
  return (origin->type == Type::text || is_change_ || is_nested) && runtime::is_json(field.text);
}

Result<Value> Converter::of_string(const JsonMember& field, const ColumnRules& column) {
  if (column.type == Type::json)
    return is_json_text(field) ? Value{Value::Kind::json, field.text} : as_json(field.text);
  if (column.typing == Typing::server && column.type == Type::integer) {
    if (is_change_) return as_text(field.text);  // the server's refusal shows that a mirror needs another type
    FLEXI_TRY(const auto number, read_number(field.text, column));
    return as_integer(number, *this);
  }
  const auto was = [&](Type type) {
    const auto* source = source_column(field.name);
    return source && !source->is_array && source->type == type;
  };
  if (column.type == Type::text && was(Type::json)) return as_json(field.text);  // "1" and 1 stay apart
  if (column.typing == Typing::server) return of_server_string(field.text, column);
  if (column.type == Type::bytes && is_hex(field.text, kAnyHexDigits) && !was(Type::text)) return of_hex(field.text);
  return read(field.text, column);
}

Result<Value> Converter::of_dynamic_string(const JsonMember& field, const ColumnRules& column) {
  const auto text = field.text;
  const auto* source = source_column(field.name);
  if (source && source->is_array) return as_text(text);
  const auto type = source ? source->type : column.type;
  // Such a source has values of several types in one column, and a copy must keep them.
  const bool is_source_dynamic = source && has_dynamic_types(source_);
  const bool may_be_bytes = type == Type::bytes || (is_source_dynamic && type == Type::other);
  if (may_be_bytes && is_hex(text, kLowerHexDigits)) return of_hex(text);
  if (type == Type::json) return as_json(text);
  if ((type == Type::real || type == Type::decimal) && is_non_finite(text)) return Value{Value::Kind::non_finite, text};
  if (is_change_ || is_source_dynamic || (source && type != Type::text)) return as_text(text);
  return read(text, column);
}

Result<Value> Converter::read(std::string_view text, const ColumnRules& column) {
  if (column.takes_bits && !has_cells_ && !text.empty() && text.find_first_not_of("01") == text.npos)
    return as_text(text);
  if (holds_numbers(column.type)) return read_number(text, column);
  if (holds_dates(column.type)) return read_date(text, column);
  if (column.type != Type::boolean || column.typing == Typing::server) return as_text(text);
  if (const auto flag = read_switch(text)) return *flag;
  if (runtime::is_json_number(text)) return Value{Value::Kind::number, text};
  return core::invalid_argument("is not a boolean, such as true, yes or 1 (to load it as NULL, name it with ?null=)");
}

Result<Value> Converter::read_number(std::string_view text, const ColumnRules& column) {
  const bool is_plain = runtime::is_json_number(text);
  if (is_plain && (cells_.decimal.empty() || cells_.decimal == "." || !text.contains('.')))
    return Value{Value::Kind::number, text};
  const bool takes_flags = column.typing == Typing::client || column.type == Type::integer;
  const bool is_literal = takes_flags && (text == "true" || text == "false");
  if (const auto flag = column.takes_switches || is_literal ? read_switch(text) : std::nullopt) return *flag;
  switch (column.typing) {
    case Typing::client:
      if (!has_cells_ && is_non_finite(text)) return Value{Value::Kind::non_finite, text};
      break;
    case Typing::server:
      if (resembles_non_finite(text)) return as_text(text);
      break;
    case Typing::dynamic:
      // "007" may be a code, so the column keeps its text or refuses it.
      if (is_non_finite(text) || (!is_plain && rows::looks_numeric(text))) return as_text(text);
  }
  if (text.empty()) return core::invalid_argument("is not a number (to load it as NULL, add ?empty=null)");
  FLEXI_TRY(auto number, runtime::read_number(text, cells_));
  return Value{Value::Kind::number, keep(std::move(number))};
}

Result<Value> Converter::read_date(std::string_view text, const ColumnRules& column) {
  const bool is_iso = text.size() >= 10 && text[4] == '-' && text[7] == '-';
  if (is_iso && column.typing != Typing::dynamic) {
    auto respelled = rows::with_iso_zone(text);
    return as_text(respelled ? keep(std::move(*respelled)) : text);
  }
  if (is_iso && is_unpadded_time(text)) return as_text(text);
  if (column.takes_distant_dates && is_distant_date(text)) return as_text(text);
  if (cells_.dates.empty()) {
    const bool is_compact = !has_cells_ && text.find_first_not_of("0123456789") >= 6;
    if (column.typing == Typing::server && is_compact) return as_text(text);
    // Unix times and Julian days.
    if (column.typing == Typing::dynamic && runtime::is_json_number(text)) return as_text(text);
  }
  FLEXI_TRY(auto date, runtime::read_date(text, cells_));
  if (date) return as_text(keep(std::move(*date)));
  if (column.typing == Typing::server) return as_text(text);
  if (column.typing == Typing::dynamic && runtime::is_json_number(text)) return as_text(text);
  if (text.empty()) return core::invalid_argument("is not a date (to load it as NULL, add ?empty=null)");
  return core::invalid_argument("is not a date or time like 2026-04-03 17:30:00");
}

}  // namespace flexi::tables
