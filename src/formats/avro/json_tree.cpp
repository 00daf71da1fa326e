// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/json_tree.hpp"

#include <algorithm>
#include <charconv>

#include "runtime/text/json.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::formats::avro {

const JsonValue* JsonValue::find(std::string_view member) const {
  for (const auto& child : *this)
    if (child.name == member) return &child;
  return nullptr;
}

const JsonValue& JsonValue::operator[](std::string_view member) const {
  static constexpr JsonValue kMissing;
  const auto* found = find(member);
  return found ? *found : kMissing;
}

const JsonValue* JsonTree::parse(std::string_view json) {
  if (!runtime::is_json(json)) return nullptr;  // the other functions rely on this
  next_ = json.data();
  end_ = next_ + json.size();
  values_.clear();
  unescaped_.clear();
  unescaped_.reserve(json.size());  // so that views of it stay valid
  return read_value({}, 0) ? values_.data() : nullptr;
}

char JsonTree::skip_separators() {
  while (*next_ <= ' ' || *next_ == ',' || *next_ == ':') ++next_;
  return *next_;
}

void JsonTree::read_escape() {
  constexpr std::string_view kLetters = "bfnrt\"\\/", kMeanings = "\b\f\n\r\t\"\\/";
  if (next_[1] != 'u') {
    unescaped_ += kMeanings[kLetters.find(next_[1])];
    next_ += 2;
    return;
  }
  std::string units, text;
  for (; next_[0] == '\\' && next_[1] == 'u'; next_ += 6) {
    unsigned unit = 0;
    std::from_chars(next_ + 2, next_ + 6, unit, 16);
    units += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
  }
  runtime::append_utf16(text, units, runtime::Encoding::utf16_be);
  unescaped_ += text;
}

std::string_view JsonTree::read_string() {
  const auto* start = ++next_;
  while (*next_ != '"' && *next_ != '\\') ++next_;
  if (*next_ == '"') return {start, next_++};
  const auto offset = unescaped_.size();
  unescaped_.append(start, next_);
  while (*next_ != '"') {
    if (*next_ == '\\') read_escape();
    else unescaped_ += *next_++;
  }
  ++next_;
  return std::string_view(unescaped_).substr(offset);
}

bool JsonTree::read_value(std::string_view name, int depth) {
  using enum JsonValue::Kind;
  const auto index = values_.size();
  if (index == kMaxValues || depth > 256) return false;
  values_.emplace_back();
  const char first = skip_separators();
  const auto* start = next_;
  JsonValue value{.name = name};
  if (first == '"') {
    value.kind = string;
    value.text = read_string();
  } else if (first == '{' || first == '[') {
    value.kind = first == '{' ? object : array;
    for (++next_; skip_separators() != (first == '{' ? '}' : ']'); ++value.size)
      if (!read_value(first == '{' ? read_string() : std::string_view(), depth + 1)) return false;
    ++next_;
  } else {
    value.kind = first == 'n' ? null : first == 't' || first == 'f' ? boolean : number;
    next_ = std::find_if(next_, end_, [](char c) { return c <= ' ' || c == ',' || c == '}' || c == ']'; });
  }
  value.json = {start, next_};
  if (value.kind != string) value.text = value.json;
  value.extent = values_.size() - index;
  values_[index] = value;
  return true;
}

}  // namespace flexi::formats::avro
