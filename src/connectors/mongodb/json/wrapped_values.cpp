// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/json/wrapped_values.hpp"

#include <cctz/time_zone.h>

#include <algorithm>
#include <charconv>
#include <chrono>

#include "connectors/mongodb/json/extended_json.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

/// "-0.0120e5" → "12"
std::string significant_digits(std::string_view number) {
  std::string digits;
  std::ranges::copy_if(number.substr(0, number.find_first_of("eE")), std::back_inserter(digits), [](char c) {
    return c >= '0' && c <= '9';
  });
  digits.erase(digits.find_last_not_of('0') + 1).erase(0, digits.find_first_not_of('0'));
  return digits;
}

/// The append_ functions return false if the text is invalid.
bool append_date(Document& to, const char* name, const std::string& text) {
  cctz::time_point<std::chrono::milliseconds> time;
  const auto matches = [&](const char* format) { return cctz::parse(format, text, cctz::utc_time_zone(), &time); };
  const bool has_full_year = text.size() > 4 && text[4] == '-' && text.find_first_not_of("0123456789") == 4;
  return has_full_year && (matches("%Y-%m-%dT%H:%M:%E*S%Ez") || matches("%Y-%m-%dT%H:%M%Ez")) &&
         bson_append_date_time(to.get(), name, -1, time.time_since_epoch().count());
}

bool append_object_id(Document& to, const char* name, const std::string& text) {
  if (text.size() != 24 || !bson_oid_is_valid(text.data(), text.size())) return false;
  bson_oid_t id;
  bson_oid_init_from_string(&id, text.c_str());
  return bson_append_oid(to.get(), name, -1, &id);
}

bool append_double(Document& to, const char* name, const std::string& text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data() + text.starts_with('+'), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && bson_append_double(to.get(), name, -1, number);
}

bool append_decimal(Document& to, const char* name, const std::string& text) {
  const auto decimal = exact_decimal(text);
  return decimal && bson_append_decimal128(to.get(), name, -1, &*decimal);
}

struct TextWrapper {
  std::string_view name;
  bool (*append)(Document&, const char*, const std::string&);
  std::string_view expected;
};

/// For these, libbson turns invalid text into some value.
constexpr TextWrapper kTextWrappers[] = {{"$date", append_date, "a time such as 2026-04-03T09:30:00Z"},
                                         {"$oid", append_object_id, "24 hexadecimal digits"},
                                         {"$numberDouble", append_double, "a number"},
                                         {"$numberDecimal", append_decimal, "a number of at most 34 digits"}};

Result<void> append_by_libbson(Document& to, const std::string& name, std::string_view wrapper) {
  const auto json = "{\"v\":" + std::string(wrapper) + "}";
  bson_t parsed;
  bson_error_t error{};
  if (!bson_init_from_json(&parsed, json.data(), std::ssize(json), &error))
    return core::invalid_argument("the field \"" + name + "\" is not valid Extended JSON: " + error.message);
  const auto value = View{{reinterpret_cast<const char*>(bson_get_data(&parsed)), parsed.len}}.first();
  const bool is_converted = bool(value);
  to.copy(name, value);
  bson_destroy(&parsed);
  if (!is_converted) return core::invalid_argument("the field \"" + name + "\" is not valid Extended JSON");
  return core::ok();
}

}  // namespace

bool is_wrapper_name(std::string_view name) {
  constexpr std::string_view kWrappers[] = {
      "$oid",    "$date",   "$numberLong", "$numberInt", "$numberDouble",      "$numberDecimal",
      "$binary", "$uuid",   "$code",       "$timestamp", "$regularExpression", "$minKey",
      "$maxKey", "$symbol", "$undefined",  "$dbPointer"};
  return name.starts_with('$') && std::ranges::count(kWrappers, name) > 0;
}

std::optional<double> exact_double(std::string_view text) {
  double number = 0;
  if (std::from_chars(text.begin(), text.end(), number).ec != std::errc()) return std::nullopt;
  char buffer[32];
  const std::string_view shortest(buffer,
                                  std::to_chars(buffer, std::end(buffer), number, std::chars_format::scientific).ptr);
  return significant_digits(shortest) == significant_digits(text) ? std::optional(number) : std::nullopt;
}

std::optional<bson_decimal128_t> exact_decimal(std::string_view text) {
  bson_decimal128_t decimal{};
  if (significant_digits(text).size() > 34 || text.size() >= 100 || text.contains('\0')) return std::nullopt;
  return bson_decimal128_from_string(std::string(text).c_str(), &decimal) ? std::optional(decimal) : std::nullopt;
}

Result<void> append_wrapped(Document& to, const std::string& name, std::string_view wrapper) {
  thread_local runtime::JsonMembers parser;
  if (!parser.parse(wrapper) || parser.members().size() != 1) return append_by_libbson(to, name, wrapper);
  const auto& member = parser.members().front();
  const auto* known = std::ranges::find(kTextWrappers, member.name, &TextWrapper::name);
  if (known == std::end(kTextWrappers) || member.kind != runtime::JsonMember::Kind::string)
    return append_by_libbson(to, name, wrapper);
  if (member.text.find('\0') == member.text.npos && known->append(to, name.c_str(), std::string(member.text)))
    return core::ok();
  return core::invalid_argument("the field \"" + name + "\" is not valid Extended JSON: " + std::string(known->name) +
                                " must be " + std::string(known->expected));
}

}  // namespace flexi::connectors::mongodb
