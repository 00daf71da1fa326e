// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/json_tokens.hpp"

#include <simdjson.h>

#include <cstring>
#include <string>
#include <vector>

#include "formats/parquet/column_type.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"

namespace flexi::formats::parquet {

struct JsonTokens::Impl {
  using JsonType = simdjson::ondemand::json_type;
  using Value = simdjson::ondemand::value;

  simdjson::ondemand::parser parser;
  simdjson::ondemand::document document;
  std::string padded;
  std::vector<Token> tokens;
  bool has_escapes = false;  ///< without them, strings are views of the text

  static bool read_plain(simdjson::simdjson_result<simdjson::ondemand::raw_json_string> string,
                         std::string_view& text) {
    if (string.error()) return false;
    const char* begin = string.value_unsafe().raw();
    text = {begin, std::strchr(begin, '"')};  // simdjson has found it closed, and free of NUL
    return true;
  }

  [[gnu::always_inline]] bool add(Value& value, std::string_view name, int depth) {
    JsonType type{};
    if (value.type().get(type) || tokens.size() > kMaxTokens) return false;
    auto& token = tokens.emplace_back();
    token.is = Token::Is::string;
    token.name = name;
    if (type == JsonType::string)
      return has_escapes ? !value.get_string().get(token.text) : read_plain(value.get_raw_json_string(), token.text);
    if (type == JsonType::object || type == JsonType::array)
      return add_container(value, type == JsonType::object, depth);
    token.text = runtime::without_trailing_space(value.raw_json_token());
    token.is = type == JsonType::number    ? Token::Is::number
               : type == JsonType::boolean ? Token::Is::boolean
                                           : Token::Is::null;
    return type == JsonType::number ? runtime::is_json_number(token.text)
                                    : token.text == "null" || token.text == "true" || token.text == "false";
  }

  bool add_container(Value& value, bool is_object, int depth) {
    const auto index = tokens.size() - 1;
    const char* begin = value.raw_json_token().data();
    const bool is_opaque = depth > kMaxTypeDepth;
    if (is_opaque ? simdjson::to_json_string(value).error() != simdjson::SUCCESS
                  : !(is_object ? add_members(value, depth) : add_elements(value, depth)))
      return false;
    const char* end = nullptr;
    if (document.current_location().get(end)) end = padded.data() + padded.size();
    auto& token = tokens[index];
    token.is = is_opaque ? Token::Is::opaque : is_object ? Token::Is::object : Token::Is::array;
    token.size = static_cast<std::uint32_t>(tokens.size() - index);
    token.text = runtime::without_trailing_space({begin, end});
    return !is_opaque || runtime::is_json(token.text);
  }

  bool add_members(Value& value, int depth) {
    simdjson::ondemand::object object;
    if (value.get_object().get(object)) return false;
    for (auto field : object) {
      std::string_view name;
      const bool has_name = has_escapes ? !field.unescaped_key().get(name) : read_plain(field.key(), name);
      if (Value member; !has_name || field.value().get(member) || !add(member, name, depth + 1)) return false;
    }
    return true;
  }

  bool add_elements(Value& value, int depth) {
    simdjson::ondemand::array array;
    if (value.get_array().get(array)) return false;
    for (auto item : array)
      if (Value element; item.get(element) || !add(element, {}, depth + 1)) return false;
    return true;
  }
};

JsonTokens::JsonTokens() : impl_(std::make_unique<Impl>()) {}
JsonTokens::~JsonTokens() = default;

const Token* JsonTokens::parse(std::string_view json) {
  auto& [parser, document, padded, tokens, has_escapes] = *impl_;
  tokens.clear();
  json = runtime::without_trailing_space(json);
  const auto first = json.find_first_not_of(" \t\r\n");
  // simdjson relies on a closed root to stay within its index.
  if (first == json.npos || !((json[first] == '{' && json.back() == '}') || (json[first] == '[' && json.back() == ']')))
    return nullptr;
  padded.reserve(json.size() + simdjson::SIMDJSON_PADDING);
  padded.assign(json);
  has_escapes = json.find('\\') != json.npos;
  Impl::Value root;
  if (parser.iterate(padded.data(), padded.size(), padded.capacity()).get(document) || document.get_value().get(root) ||
      !impl_->add(root, {}, 0))
    return nullptr;
  return document.current_location().error() == simdjson::OUT_OF_BOUNDS ? tokens.data() : nullptr;
}

}  // namespace flexi::formats::parquet
