// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/toml_advice.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"

namespace flexi::runtime {

namespace {

std::string_view line_of(std::string_view text, std::size_t number) {
  while (--number > 0) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

/// With the quotes that TOML wants; in single ones a backslash stands for itself.
std::string with_quotes(const std::string& value) {
  const char quote = value.find_first_of("\\\"") == value.npos ? '"' : '\'';
  return quote + value + quote;
}

/// “ and its kin, which word processors write for a quotation mark.
std::string with_plain_quotes(std::string text) {
  for (std::string_view curly :
       {"\xE2\x80\x9C", "\xE2\x80\x9D", "\xE2\x80\x9E", "\xC2\xAB", "\xC2\xBB", "\xE2\x80\x98", "\xE2\x80\x99"})
    for (auto at = text.find(curly); at != text.npos; at = text.find(curly, at)) text.replace(at, curly.size(), "\"");
  return text;
}

}  // namespace

std::string toml_advice(std::string_view toml, std::size_t number, const std::set<std::string>& secrets) {
  const auto line = line_of(toml, number);
  const auto equals = line.find('=');
  const std::string key(trimmed(line.substr(0, equals)));
  if (equals == line.npos || key.empty()) return "";
  auto value = with_plain_quotes(std::string(trimmed(line.substr(equals + 1))));
  if (value.find_first_of("\"'") == value.npos) value = trimmed(std::string_view(value).substr(0, value.find(" #")));
  if (value.empty()) return "";
  std::string right;
  if (secrets.contains(key.substr(key.rfind('.') + 1))) {
    right = "\"…\"";
  } else if (value.front() == '[') {
    for (auto& item : parse_list(value)) right += (right.empty() ? "[" : ", ") + with_quotes(item);
    right += ']';
  } else {
    right = with_quotes(unquoted(value));
  }
  return right == trimmed(line.substr(equals + 1)) ? "" : "write " + key + " = " + right;
}

}  // namespace flexi::runtime
