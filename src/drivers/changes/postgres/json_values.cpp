// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/json_values.hpp"

#include <algorithm>

#include "runtime/text/byte_search.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::drivers::changes {

namespace {

/// "2026-04-03 17:30:00.5+00" → "2026-04-03T17:30:00.5Z". Infinities and years BC stay as they are.
void append_timestamp(auto& out, std::string_view text) {
  const auto is_foreign = [](runtime::ByteVector c) {
    return ((c < '0') | (c > ':')) & (c != '-') & (c != '.') & (c != '+') & (c != ' ');
  };
  if (text.size() < 19 || text[10] != ' ' || runtime::has_byte(text, is_foreign))
    return void(runtime::append_json_string(out, text));
  const bool is_utc = text.ends_with("+00");
  out.append("\"")
      .append(text.substr(0, 10))
      .append("T")
      .append(text.substr(11, text.size() - (is_utc ? 14 : 11)))
      .append(is_utc ? "Z\"" : "\"");
}

void append_scalar(auto& out, std::string_view text, ValueType::Kind kind) {
  using Kind = ValueType::Kind;
  if (kind == Kind::boolean) out.append(text == "t" ? "true" : "false");
  else if (kind == Kind::timestamp) append_timestamp(out, text);
  // JSON has no negative zero among its integers.
  else if (kind == Kind::number && runtime::is_json_number(text)) out.append(text == "-0" ? "-0.0" : text);
  else if (kind == Kind::json && runtime::is_json(text)) out.append(text);
  else runtime::append_json_string(out, text);
}

/// @param at the opening quote
/// @return the position after the closing one
std::size_t read_quoted_element(std::string_view text, std::size_t at, std::string& element) {
  for (element.clear(), ++at; at < text.size() && text[at] != '"'; ++at)
    element += text[at] == '\\' && at + 1 < text.size() ? text[++at] : text[at];
  return at + 1;
}

void append_array(auto& out, std::string_view text, ValueType::Kind kind) {
  std::string element;
  for (std::size_t at = 0; at < text.size();) {
    if (const char c = text[at]; c == '{' || c == '}' || c == ',') {
      out.push_back(c == '{' ? '[' : c == '}' ? ']' : ',');
      ++at;
    } else if (c == '"') {
      at = read_quoted_element(text, at, element);
      append_scalar(out, element, kind);
    } else {
      const auto word = text.substr(at, text.find_first_of(",}", at) - at);
      word == "NULL" ? void(out.append("null")) : append_scalar(out, word, kind);
      at += word.size();
    }
  }
}

void append_typed_text(auto& out, std::string_view text, ValueType type) {
  if (!type.is_array) append_scalar(out, text, type.kind);
  else if (text.starts_with('{') && type.kind != ValueType::Kind::json) append_array(out, text, type.kind);
  else runtime::append_json_string(out, text);
}

char unescaped(char c) {
  constexpr std::string_view kLetters = "bfnrtv", kControls = "\b\f\n\r\t\v";
  return !kLetters.contains(c) ? c : kControls[kLetters.find(c)];
}

/// @return what it has appended
std::string_view append_without_escapes(std::string& buffer, std::string_view text) {
  const auto start = buffer.size();
  for (std::size_t i = 0; i < text.size(); ++i)
    buffer += text[i] == '\\' && i + 1 < text.size() ? unescaped(text[++i]) : text[i];
  return std::string_view(buffer).substr(start);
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

void append_json_value(std::string& out, std::string_view text, ValueType type) { append_typed_text(out, text, type); }

void append_json_value(runtime::ByteBuffer& out, std::string_view text, ValueType type) {
  append_typed_text(out, text, type);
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
  cells.clear();
  const char* begin = line.data();
  const auto end_cell = [&](const char* end) {
    auto& cell = cells.emplace_back();
    cell.kind = TupleCell::Kind::text;
    cell.text = {begin, end};
  };
  runtime::for_each_occurrence(line, '\t', [&](const char* tab) {
    end_cell(tab);
    begin = tab + 1;
  });
  end_cell(line.data() + line.size());

  buffer.clear();
  auto cell = cells.begin();
  for (auto escape = line.find('\\'); escape != line.npos; ++cell) {
    while (cell->text.end() <= line.begin() + escape) ++cell;
    escape = line.find('\\', static_cast<std::size_t>(cell->text.end() - line.begin()));
    if (cell->text == "\\N") {
      *cell = TupleCell();
    } else {
      buffer.reserve(line.size());  // so that the views stay valid
      cell->text = append_without_escapes(buffer, cell->text);
    }
  }
}

}  // namespace flexi::drivers::changes
