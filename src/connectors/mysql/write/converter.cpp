// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/converter.hpp"

#include <algorithm>
#include <array>

#include "connectors/mysql/write/column_types.hpp"
#include "connectors/mysql/write/exact_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::mysql {

using core::Result;

using runtime::JsonMember;

namespace {

Result<void> append_bytes_literal(std::string& sql, std::string_view text, const Column& column, bool may_be_hex) {
  const bool is_hex = may_be_hex && text.starts_with("\\x") && text.size() % 2 == 0 &&
                      text.find_first_not_of("0123456789abcdefABCDEF", 2) == text.npos;
  const auto hex = is_hex ? std::string(text.substr(2)) : runtime::to_hex(text);
  if (column.data_type == "binary" && hex.size() / 2 < column.length)
    return core::conflict("would be padded in " + column.declared + ": make it VARBINARY");
  sql.append("x'").append(hex).push_back('\'');
  return core::ok();
}

bool lacks_empty_label(std::string_view type) {
  return type.starts_with("enum(") && std::ranges::all_of(std::array{"('')", "('',", ",'',", ",'')"},
                                                          [type](auto label) { return type.find(label) == type.npos; });
}

}  // namespace

void LiteralRow::clear() {
  columns.clear();
  values.clear();
  ends.clear();
  invalid_enums = 0;
}

void LiteralRow::add(const Column& column, std::string_view sql) {
  columns.push_back(&column);
  ends.push_back(values.append(sql).size());
  values += ',';
}

std::string_view LiteralRow::value_of(const Column* column) const {
  const auto index = static_cast<std::size_t>(std::ranges::find(columns, column) - columns.begin());
  if (index == columns.size()) return {};
  return std::string_view(values).substr(0, ends[index]).substr(index == 0 ? 0 : ends[index - 1] + 1);
}

Result<void> Converter::add(LiteralRow& row, const JsonMember& field, const Column& column) const {
  auto appended = append(row.values, field, column);
  if (appended) row.add(column);
  else appended.error().message = runtime::cell_problem(column.name, field.text, appended.error().message);
  row.invalid_enums += is_invalid_enum(field, column);
  return appended;
}

bool Converter::is_missing(const JsonMember& field, const Column& column) const {
  if (field.kind == JsonMember::Kind::null)
    return !schema || std::ranges::none_of(schema->objects, [&field](auto& each) {
      return each.kind == tables::kJsonNullKind && each.name == field.name;
    });
  if (field.kind != JsonMember::Kind::string) return false;
  if (!is_csv_row || !field.text.empty()) return cells.is_null(field.text);
  if (const auto inferred = inferred_type_of(column)) return inferred->type != tables::Type::text;
  return column.type() != tables::Type::text || lacks_empty_label(column.declared);
}

bool Converter::is_invalid_enum(const JsonMember& field, const Column& column) const {
  if (!field.text.empty() || !schema || schema->engine != kEngine || !lacks_empty_label(column.declared) ||
      is_missing(field, column))
    return false;
  const auto* source = schema->find(field.name);
  return source && lacks_empty_label(source->native_type);
}

tables::Type Converter::source_type(std::string_view field, const Column& column) const {
  const auto* source = schema ? schema->find(field) : nullptr;
  return source && !source->is_array ? source->type : column.type();
}

Result<void> Converter::append(std::string& sql, const JsonMember& field, const Column& column) const {
  if (is_missing(field, column)) {
    // The server may store the current time instead.
    if (column.is_required && column.family == Family::timestamp)
      return core::invalid_argument("is missing, but the column is NOT NULL");
    sql += "NULL";
    return core::ok();
  }
  const auto text = field.kind == JsonMember::Kind::null ? "null" : field.text;
  switch (column.family) {
    case Family::text:
    case Family::json: {
      const bool is_json =
          column.family == Family::json || (schema && source_type(field.name, column) == tables::Type::json);
      if (!is_json || field.kind != JsonMember::Kind::string || (is_csv_row && runtime::is_json(text)))
        return append_text(sql, text, column);
      return append_text(sql, runtime::JsonWriter().value(text).take(), column);
    }
    case Family::bytes:
      return append_bytes_literal(sql, text, column, source_type(field.name, column) != tables::Type::text);
    case Family::time: return append_time(sql, runtime::trimmed(text), column, may_round);
    case Family::date:
    case Family::datetime:
    case Family::timestamp: {
      if (text.size() >= 10 && text[4] == '-' && text[7] == '-')
        return append_time(sql, runtime::trimmed(text), column, may_round);
      FLEXI_TRY(const auto date, runtime::read_date(text, cells));
      return append_time(sql, date.value_or(""), column, may_round);
    }
    default: return append_numeric(sql, field, column);
  }
}

Result<void> Converter::append_numeric(std::string& sql, const JsonMember& field, const Column& column) const {
  const auto text = field.text;
  const bool is_string = field.kind == JsonMember::Kind::string;
  if (column.family == Family::bit && is_string && !is_csv_row && !text.empty() &&
      text.find_first_not_of("01") == text.npos) {
    sql += "b" + literal(text);
    return core::ok();
  }
  if ((!is_string || cells.decimal.empty()) && runtime::is_json_number(text))
    return append_number(sql, text, column, may_round);
  if (text == "true" || text == "false") return append_number(sql, text == "true" ? "1" : "0", column, may_round);
  if (const auto flag = column.length == 1 ? runtime::parse_switch(text) : std::nullopt)
    return append_number(sql, *flag ? "1" : "0", column, may_round);
  if (!is_csv_row && (text == "NaN" || text.ends_with("Infinity")))
    return core::invalid_argument("is not a number in MySQL: change the column to text");
  FLEXI_TRY(const auto number, runtime::read_number(text, cells));
  return append_number(sql, number, column, may_round);
}

Result<void> Converter::append_text(std::string& sql, std::string_view text, const Column& column) const {
  if (column.family == Family::json && has_binary_json && !may_round) {
    if (!fits_binary_json(text)) return would_be_rounded(column);
    if (runtime::has_repeated_name(text))
      return core::conflict("repeats a member's name, and a column of type json keeps only the last: change the type "
                            "to longtext, or add ?round=yes");
  }
  if (text.ends_with(' ') && column.data_type == "char") {
    if (!may_round) return would_be_rounded(column);
    text = text.substr(0, text.find_last_not_of(' ') + 1);
  }
  // The server would take a number that is no member for a member's index.
  const bool has_members = column.length == 0 && (column.data_type == "enum" || column.data_type == "set");
  if (has_members && !text.empty() && text.find_first_not_of("+- \t0123456789") == text.npos &&
      column.declared.find(literal(text)) == std::string::npos)
    return core::invalid_argument("is not in " + column.declared);
  drivers::mysql::append_literal(sql, text);
  return core::ok();
}

}  // namespace flexi::connectors::mysql
