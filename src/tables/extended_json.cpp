// SPDX-License-Identifier: Apache-2.0
#include "tables/extended_json.hpp"

#include <charconv>
#include <cstdio>
#include <ctime>

#include "runtime/text/base64.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::tables {

using runtime::JsonMember;

namespace {

/// For dates outside 1970 to 9999, which Extended JSON writes as milliseconds.
std::string timestamp_of_milliseconds(std::string_view digits) {
  std::int64_t count = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), count);
  const auto fraction = (count % 1000 + 1000) % 1000;
  const std::time_t seconds = count / 1000 - (count % 1000 < 0);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  const int year = parts.tm_year + 1900;
  char text[96];
  std::snprintf(text, sizeof text, "%04d-%02d-%02d %02d:%02d:%02d.%03d+00%s", year > 0 ? year : 1 - year,
                parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, static_cast<int>(fraction),
                year > 0 ? "" : " BC");
  return text;
}

}  // namespace

std::optional<std::string> ExtendedJson::convert(const JsonMember& field, std::string_view sql_type,
                                                 bool is_structured) {
  if (field.kind == JsonMember::Kind::string) return {};
  const auto type = sql_type.substr(0, sql_type.rfind("[]"));
  if (type == "json" || type == "jsonb") return {};
  if (!is_structured) return unwrap(field.text, type);
  if (field.kind != JsonMember::Kind::array) return {};
  return unwrap_elements(field.text, type);
}

std::string ExtendedJson::unwrap_elements(std::string_view array, std::string_view type) {
  std::string out;
  while (!array.empty()) {
    const auto token = array.starts_with('[') ? array.substr(0, 1) : runtime::json_value_at(array, 0);
    if (const auto text = unwrap(token, type)) runtime::append_json_string(out, *text);
    else out += token;
    array.remove_prefix(token.size());
  }
  return out;
}

std::optional<std::string> ExtendedJson::unwrap(std::string_view json, std::string_view type) {
  if (json.ends_with(".0") && (type == "integer" || type == "bigint" || type == "smallint"))
    return std::string(json.substr(0, json.size() - 2));
  if (!json.starts_with('{') || !outer_parser_.parse(json) || outer_parser_.members().size() != 1) return {};
  const auto& [name, kind, text] = outer_parser_.members().front();
  if (kind == JsonMember::Kind::string &&
      (name == "$oid" || name == "$date" || name == "$uuid" || name.starts_with("$number")))
    return std::string(text);
  if (!inner_parser_.parse(text) || inner_parser_.members().empty()) return {};
  const auto& inner = inner_parser_.members().front();
  if (name == "$date" && inner.name == "$numberLong") return timestamp_of_milliseconds(inner.text);
  const auto bytes = name == "$binary" && inner.name == "base64" ? runtime::base64_decode(inner.text) : std::nullopt;
  if (!bytes) return {};
  return (type == "uuid" ? "" : "\\x") + runtime::to_hex(*bytes);
}

}  // namespace flexi::tables
