// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/json_tokens.hpp"

#include <vector>

#include "formats/parquet/column_type.hpp"
#include "rows/field_names.hpp"
#include "runtime/text/json_reader.hpp"

namespace flexi::formats::parquet {

struct JsonTokens::Impl {
  runtime::JsonReader reader;
  rows::FieldNames names;
  std::vector<Token> tokens;

  static Token::Is kind_at(const char* at) {
    if (*at == '"') return Token::Is::string;
    if (*at <= '9') return Token::Is::number;
    if (*at == '{' || *at == '[') return Token::Is::opaque;
    return *at == 'n' ? Token::Is::null : Token::Is::boolean;
  }

  [[gnu::always_inline]] const char* add(const char* at, std::string_view name, int depth) {
    if (tokens.size() > kMaxTokens) return nullptr;
    auto& token = tokens.emplace_back();
    token.is = kind_at(at);
    token.name = name;
    if (token.is == Token::Is::opaque && depth <= kMaxTypeDepth) return add_contents(at, depth + 1);
    return reader.read(at, token.text);
  }

  /// Of the last token.
  const char* add_contents(const char* at, int depth) {
    const auto index = tokens.size() - 1;
    const auto add_member = [ this, depth ](std::string_view name, const char* value) __attribute__((always_inline)) {
      return add(value, name, depth);
    };
    const auto add_element = [ this, depth ](const char* value) __attribute__((always_inline)) {
      return add(value, {}, depth);
    };
    const char* end = nullptr;
    if (*at == '[') end = reader.for_each_element(at, add_element);
    else if (index == 0) end = names.for_each_field(reader, at, add_member);
    else end = reader.for_each_member(at, add_member);
    if (!end) return nullptr;
    auto& token = tokens[index];
    token.is = *at == '{' ? Token::Is::object : Token::Is::array;
    token.size = static_cast<std::uint32_t>(tokens.size() - index);
    token.text = {at, end};
    return end;
  }
};

JsonTokens::JsonTokens() : impl_(std::make_unique<Impl>()) {}
JsonTokens::~JsonTokens() = default;

const Token* JsonTokens::parse(std::string_view json) {
  impl_->tokens.clear();
  const char* const begin = impl_->reader.start(json);
  if (!begin || (*begin != '{' && *begin != '[')) return nullptr;
  const char* const end = impl_->add(begin, {}, 0);
  return impl_->reader.ends_at(end) ? impl_->tokens.data() : nullptr;
}

std::uint64_t JsonTokens::names_version() const { return impl_->names.version(); }

}  // namespace flexi::formats::parquet
