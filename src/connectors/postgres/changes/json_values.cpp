// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/json_values.hpp"

#include <algorithm>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::postgres {

namespace {

/// "2026-04-03 17:30:00.5+00" → "2026-04-03T17:30:00.5Z". Infinities and years BC stay as they are.
void append_timestamp(std::string& out, std::string_view text) {
  if (text.size() < 19 || text[10] != ' ' || text.find_first_not_of("0123456789-:.+ ") != text.npos)
    return runtime::append_json_string(out, text);
  const bool is_utc = text.ends_with("+00");
  out.append("\"")
      .append(text.substr(0, 10))
      .append("T")
      .append(text.substr(11, text.size() - (is_utc ? 14 : 11)))
      .append(is_utc ? "Z\"" : "\"");
}

/// Most text is plain ASCII.
void append_text(std::string& out, std::string_view text) {
  unsigned char needs_check = 0;
  // branch-free, so that it is vectorised.
  for (const unsigned char c : text) needs_check |= (c < ' ') | (c > '~') | (c == '"') | (c == '\\');
  if (needs_check) return runtime::append_json_string(out, text);
  out.push_back('"');
  out.append(text).push_back('"');
}

void append_scalar(std::string& out, std::string_view text, ValueType::Kind kind) {
  using Kind = ValueType::Kind;
  if (kind == Kind::boolean) out += text == "t" ? "true" : "false";
  else if (kind == Kind::timestamp) append_timestamp(out, text);
  // JSON has no negative zero among its integers.
  else if (kind == Kind::number && runtime::is_json_number(text)) out += text == "-0" ? "-0.0" : text;
  else if (kind == Kind::json && runtime::is_json(text)) out += text;
  else append_text(out, text);
}

/// @param at the opening quote @return the position after the closing one
std::size_t read_quoted_element(std::string_view text, std::size_t at, std::string& element) {
  for (element.clear(), ++at; at < text.size() && text[at] != '"'; ++at)
    element += text[at] == '\\' && at + 1 < text.size() ? text[++at] : text[at];
  return at + 1;
}

void append_array(std::string& out, std::string_view text, ValueType::Kind kind) {
  std::string element;
  for (std::size_t at = 0; at < text.size();) {
    if (const char c = text[at]; c == '{' || c == '}' || c == ',') {
      out += c == '{' ? '[' : c == '}' ? ']' : ',';
      ++at;
    } else if (c == '"') {
      at = read_quoted_element(text, at, element);
      append_scalar(out, element, kind);
    } else {
      const auto word = text.substr(at, text.find_first_of(",}", at) - at);
      word == "NULL" ? void(out += "null") : append_scalar(out, word, kind);
      at += word.size();
    }
  }
}

char unescaped(char c) {
  constexpr std::string_view kLetters = "bfnrtv", kControls = "\b\f\n\r\t\v";
  return kLetters.find(c) == kLetters.npos ? c : kControls[kLetters.find(c)];
}

}  // namespace

ValueType::Kind ValueType::kind_of(std::uint32_t oid) {
  switch (oid) {
    case 16: return Kind::boolean;
    case 20:    // bigint
    case 21:    // smallint
    case 23:    // integer
    case 26:    // oid
    case 700:   // real
    case 701:   // double precision
    case 1700:  // numeric
      return Kind::number;
    case 114:
    case 3802: return Kind::json;
    case 1114:
    case 1184: return Kind::timestamp;
    default: return Kind::text;
  }
}

void append_json_value(std::string& out, std::string_view text, ValueType type) {
  if (!type.is_array) append_scalar(out, text, type.kind);
  else if (text.starts_with('{') && type.kind != ValueType::Kind::json) append_array(out, text, type.kind);
  else runtime::append_json_string(out, text);
}

std::vector<std::string> array_elements(std::string_view text) {
  std::vector<std::string> elements;
  for (auto at = text.find_first_not_of("{},", text.find('{')); at < text.size();
       at = text.find_first_not_of("{},", at)) {
    if (text[at] == '"') {
      at = read_quoted_element(text, at, elements.emplace_back());
      continue;
    }
    const auto word = text.substr(at, text.find_first_of(",}", at) - at);
    if (word != "NULL") elements.emplace_back(word);
    at += word.size();
  }
  return elements;
}

void split_copy_line(std::string_view line, Tuple& cells, std::string& buffer) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  const bool has_escapes = line.find('\\') != line.npos;
  cells.clear();
  buffer.clear();
  if (has_escapes) buffer.reserve(line.size());  // so that the views stay valid
  for (std::size_t begin = 0; begin <= line.size();) {
    auto text = line.substr(begin, line.find('\t', begin) - begin);
    begin += text.size() + 1;
    const bool is_null = text == "\\N";
    if (has_escapes && !is_null && text.find('\\') != text.npos) {
      const auto start = buffer.size();
      for (std::size_t i = 0; i < text.size(); ++i)
        buffer += text[i] == '\\' && i + 1 < text.size() ? unescaped(text[++i]) : text[i];
      text = std::string_view(buffer).substr(start);
    }
    cells.push_back(is_null ? TupleCell() : TupleCell{TupleCell::Kind::text, text});
  }
}

}  // namespace flexi::connectors::postgres
