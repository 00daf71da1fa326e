// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <cmath>
#include <utility>

#include "connectors/mongodb/json/extended_json.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::connectors::mongodb {

namespace {

bool append_text(std::string& out, std::string_view text) {
  runtime::append_json_string(out, text);
  return runtime::is_utf8(text);
}

void append_double(std::string& out, double number) {
  constexpr double kLargestPlain = 1e15;  // beyond it, the plain form has more digits than are significant
  char buffer[32];
  auto* end = std::abs(number) < kLargestPlain
                  ? std::to_chars(buffer, std::end(buffer), number).ptr
                  : std::to_chars(buffer, std::end(buffer), number, std::chars_format::scientific).ptr;
  const std::string_view text(buffer, end);
  out.append(text).append(text.find_first_of(".e") == text.npos ? ".0" : "");
}

bool append_wrapper(std::string& out, const Element& value) {
  Document wrapped;
  const std::unique_ptr<char, void (*)(void*)>
      json(bson_as_relaxed_extended_json(wrapped.copy("v", value).get(), nullptr), bson_free);
  if (!json) {
    out += "null";
    return false;
  }
  const std::string_view text = json.get();
  const auto begin = text.find(':') + 1;
  runtime::append_without_whitespace(out, text.substr(begin, text.rfind('}') - begin));
  return true;
}

bool append_elements(std::string& out, View container, bool is_array) {
  bool is_valid = !container.first() || !is_wrapper_name(container.first().name());
  out += is_array ? '[' : '{';
  for (auto element = container.first(); element; element.next()) {
    if (!is_array) {
      is_valid &= append_text(out, element.name());
      out += ':';
    }
    is_valid &= append_extended_json(out, element);
    out += ',';
  }
  if (out.back() == ',') out.pop_back();
  out += is_array ? ']' : '}';
  return is_valid;
}

}  // namespace

bool append_extended_json(std::string& out, View document) {
  if (document) return append_elements(out, document, false);
  out += "null";
  return true;
}

bool append_extended_json(std::string& out, const Element& value) {
  switch (value.type()) {
    case BSON_TYPE_UTF8: return append_text(out, value.bytes());
    case BSON_TYPE_DOCUMENT:
    case BSON_TYPE_ARRAY: return append_elements(out, value.view(), value.type() == BSON_TYPE_ARRAY);
    case BSON_TYPE_EOD:
    case BSON_TYPE_NULL: out += "null"; break;
    case BSON_TYPE_BOOL: out += value.integer() != 0 ? "true" : "false"; break;
    case BSON_TYPE_INT32: out += std::to_string(value.integer()); break;
    case BSON_TYPE_INT64:
      out += std::in_range<std::int32_t>(value.integer())
                 ? "{\"$numberLong\":\"" + std::to_string(value.integer()) + "\"}"
                 : std::to_string(value.integer());
      break;
    case BSON_TYPE_DOUBLE:
      if (!std::isfinite(bson_iter_double(value.get()))) return append_wrapper(out, value);
      append_double(out, bson_iter_double(value.get()));
      break;
    default: return append_wrapper(out, value);
  }
  return true;
}

}  // namespace flexi::connectors::mongodb
