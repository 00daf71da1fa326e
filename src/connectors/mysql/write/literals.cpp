// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/literals.hpp"

#include <algorithm>
#include <array>

#include "connectors/mysql/write/exact_values.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/binary_text.hpp"
#include "tables/values/binary_values.hpp"

namespace flexi::connectors::mysql {

using core::Result;
using ValueKind = tables::Value::Kind;

namespace {

Result<void> append_bytes_literal(std::string& sql, std::string_view bytes, const Column& column) {
  if (column.data_type == "binary" && bytes.size() < column.length)
    return core::conflict("would be padded in " + column.declared + ": make it VARBINARY");
  sql.append("x'").append(runtime::to_hex(bytes)).push_back('\'');
  return core::ok();
}

Result<void> append_numeric_literal(std::string& sql, const tables::Value& value, const Column& column,
                                    bool may_round) {
  const auto text = value.text;
  if (value.kind == ValueKind::boolean) return append_number(sql, text == "true" ? "1" : "0", column, may_round);
  if (value.kind == ValueKind::non_finite)
    return core::invalid_argument("is not a number in MySQL: change the column to text");
  if (value.kind == ValueKind::text && column.family == Family::bit) {
    sql += "b" + literal(text);
    return core::ok();
  }
  if (value.kind != ValueKind::number && !runtime::is_json_number(text))
    return core::invalid_argument("is not a number");
  return append_number(sql, text, column, may_round);
}

Result<void> append_text_literal(std::string& sql, std::string_view text, const Column& column,
                                 LiteralOptions options) {
  if (column.family == Family::json && options.has_binary_json && !options.may_round) {
    if (!fits_binary_json(text)) return would_be_rounded(column);
    if (runtime::has_repeated_name(text))
      return core::conflict("repeats a member's name, and a column of type json keeps only the last: change the type "
                            "to longtext, or add ?round=yes");
  }
  if (text.ends_with(' ') && column.data_type == "char") {
    if (!options.may_round) return would_be_rounded(column);
    text = text.substr(0, text.find_last_not_of(' ') + 1);
  }
  // The server would take a number that is no member for a member's index.
  const std::string_view type = column.data_type;
  const bool has_members = column.length == 0 && (type == "enum" || type == "set");
  if (has_members && !text.empty() && text.find_first_not_of("+- \t0123456789") == text.npos &&
      column.declared.find(literal(text)) == std::string::npos)
    return core::invalid_argument("is not in " + column.declared);
  drivers::mysql::append_literal(sql, text);
  return core::ok();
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
  if (!sql.empty()) values += sql;
  ends.push_back(values.size());
  values += ',';
}

std::string_view LiteralRow::value_of(const Column* column) const {
  const auto index = static_cast<std::size_t>(std::ranges::find(columns, column) - columns.begin());
  if (index == columns.size()) return {};
  return std::string_view(values).substr(0, ends[index]).substr(index == 0 ? 0 : ends[index - 1] + 1);
}

bool lacks_empty_label(std::string_view type) {
  const auto is_absent = [type](auto label) { return !type.contains(label); };
  return type.starts_with("enum(") && std::ranges::all_of(std::array{"('')", "('',", ",'',", ",'')"}, is_absent);
}

Result<void> append_value(std::string& sql, const tables::Value& value, const Column& column, LiteralOptions options) {
  if (value.kind == ValueKind::null) {
    // The server may store the current time instead.
    if (column.is_required && column.family == Family::timestamp)
      return core::invalid_argument("is no value, but the column is NOT NULL");
    sql += "NULL";
    return core::ok();
  }
  if (value.kind == ValueKind::identifier) {
    drivers::mysql::append_literal(sql, value.text);
    return core::ok();
  }
  switch (column.family) {
    case Family::text:
    case Family::json: return append_text_literal(sql, value.text, column, options);
    case Family::bytes: {
      const bool may_be_uuid = value.kind == ValueKind::text && column.length == runtime::kUuidBytes;
      const auto uuid = may_be_uuid ? tables::uuid_bytes(value.text) : std::nullopt;
      return append_bytes_literal(sql, uuid ? *uuid : value.text, column);
    }
    case Family::time:
    case Family::date:
    case Family::datetime:
    case Family::timestamp: return append_time(sql, runtime::trimmed(value.text), column, options.may_round);
    default: return append_numeric_literal(sql, value, column, options.may_round);
  }
}

}  // namespace flexi::connectors::mysql
