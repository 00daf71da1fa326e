// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/json_scanner.hpp"

#include <simdjson.h>

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <charconv>
#include <forward_list>
#include <utility>

#include "runtime/text/charset.hpp"

namespace flexi::runtime {

namespace {

constexpr std::size_t kUnicodeEscapeBytes = 6;

bool starts_json_number(char c) { return c == '-' || (c >= '0' && c <= '9'); }
bool continues_json_number(char c) { return starts_json_number(c) || c == '.' || c == 'e' || c == 'E' || c == '+'; }
bool starts_with_unicode_escape(std::string_view text) {
  return text.size() >= kUnicodeEscapeBytes && text.starts_with("\\u");
}

/// Takes a whole run of them, because two may be a surrogate pair.
void take_unicode_escapes(std::string& out, std::string_view& escaped) {
  std::string units;
  for (; starts_with_unicode_escape(escaped); escaped.remove_prefix(kUnicodeEscapeBytes)) {
    unsigned unit = 0;
    std::from_chars(escaped.data() + 2, escaped.data() + kUnicodeEscapeBytes, unit, 16);
    units += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
  }
  append_as_utf8(out, units, "utf-16be");
}

char escaped_character(char letter) {
  switch (letter) {
    case 'b': return '\b';
    case 'f': return '\f';
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    default: return letter;
  }
}

}  // namespace

void append_without_whitespace(std::string& out, std::string_view json) {
  const auto start = out.size();
  out.resize(start + json.size() + simdjson::SIMDJSON_PADDING);
  std::size_t size = 0;
  if (simdjson::minify(json.data(), json.size(), &out[start], size)) size = json.copy(&out[start], json.size());
  out.resize(start + size);
}

void append_unescaped(std::string& out, std::string_view escaped) {
  while (true) {
    const auto plain = escaped.substr(0, escaped.find('\\'));
    out += plain;
    escaped.remove_prefix(plain.size());
    if (escaped.size() < 2) return;
    if (starts_with_unicode_escape(escaped)) {
      take_unicode_escapes(out, escaped);
    } else {
      out += escaped_character(escaped[1]);
      escaped.remove_prefix(2);
    }
  }
}

std::string_view next_json_number(std::string_view json, std::size_t& at) {
  auto start = at;
  for (; start < json.size() && !starts_json_number(json[start]); ++start)
    if (json[start] == '"') start = closing_quote(json, start + 1);
  start = std::min(start, json.size());
  auto end = start;
  while (end < json.size() && continues_json_number(json[end])) ++end;
  at = end;
  return json.substr(start, end - start);
}

bool has_repeated_name(std::string_view json) {
  boost::container::small_vector<std::string_view, 64> names;        // of all open objects
  boost::container::small_vector<std::ptrdiff_t, 16> object_starts;  // in `names`
  std::forward_list<std::string> unescaped;
  std::string_view last_string;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') {
      const auto start = at + 1;
      at = closing_quote(json, start);
      last_string = json.substr(start, at - start);
    } else if (json[at] == ':') {
      auto& name = names.emplace_back(std::exchange(last_string, {}));
      if (!name.contains('\\')) continue;
      append_unescaped(unescaped.emplace_front(), name);
      name = unescaped.front();
    } else if (json[at] == '{') {
      object_starts.push_back(std::ssize(names));
    } else if (json[at] == '}' && !object_starts.empty()) {
      const auto first = names.begin() + object_starts.back();
      std::sort(first, names.end());
      if (std::adjacent_find(first, names.end()) != names.end()) return true;
      names.erase(first, names.end());
      object_starts.pop_back();
    }
  }
  return false;
}

std::string_view json_value_at(std::string_view json, std::size_t at) {
  json.remove_prefix(at);
  if (json.front() == '"') return json.substr(0, closing_quote(json, 1) + 1);
  if (json.front() == ':') return json.substr(0, 1);
  if (json.front() != '{' && json.front() != '[')
    return json.substr(0, std::max<std::size_t>(json_scalar_end(json, 0), 1));
  const auto size = JsonFrames().measure(json);
  return size == 0 ? json : json.substr(0, size);
}

std::size_t JsonFrames::measure(std::string_view bytes) {
  while (scanned_ < bytes.size()) {
    if (in_string_) {
      scanned_ = closing_quote(bytes, scanned_);
      if (scanned_ >= bytes.size()) break;
    }
    const char c = bytes[scanned_++];
    if (c == '"') in_string_ = !in_string_;
    else if (c == '{' || c == '[') ++depth_;
    else if (c == '}' || c == ']') depth_ -= depth_ != 0;
    if (depth_ != 0 || is_json_space(c)) continue;
    const auto size = scanned_;
    *this = {};
    return size;
  }
  return 0;
}

}  // namespace flexi::runtime
