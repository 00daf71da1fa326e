// SPDX-License-Identifier: Apache-2.0
#include "rows/json_tokens.hpp"

#include <span>
#include <string>
#include <vector>

#include "rows/exact_types.hpp"
#include "rows/field_names.hpp"
#include "rows/row_parser.hpp"
#include "runtime/text/json_reader.hpp"

namespace flexi::rows {

struct JsonTokens::Impl {
  runtime::JsonReader reader;
  FieldNames names;
  std::vector<Token> tokens;
  RowParser packed;
  bool is_packed = false;  ///< the last row
  std::string nested;      ///< its arrays and objects, one after another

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
    const auto add_member = [this, depth](std::string_view name, const char* value) __attribute__((always_inline)) {
      return add(value, name, depth);
    };
    const auto add_element = [this, depth](const char* value) __attribute__((always_inline)) {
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

  static bool is_nested(const runtime::JsonMember& field) { return field.kind >= runtime::JsonMember::Kind::array; }

  /// Only nested values are read as JSON.
  bool add_fields(std::span<const runtime::JsonMember> fields) {
    nested.clear();
    for (const auto& field : fields)
      if (is_nested(field)) nested += field.text;
    const char* next_nested = nested.empty() ? nullptr : reader.start(nested);
    tokens.push_back({.is = Token::Is::object});
    for (const auto& field : fields) {
      if (is_nested(field)) {
        if (next_nested) next_nested = add(next_nested, field.name, 1);
        if (!next_nested) return false;
        continue;
      }
      const bool is_string = field.kind == runtime::JsonMember::Kind::string;
      tokens.push_back({.is = is_string ? Token::Is::string : kind_at(field.text.data()),
                        .name = field.name,
                        .text = field.text});
    }
    tokens.front().size = static_cast<std::uint32_t>(tokens.size());
    return true;
  }
};

JsonTokens::JsonTokens() : impl_(std::make_unique<Impl>()) {}
JsonTokens::~JsonTokens() = default;

const Token* JsonTokens::parse(std::string_view json) {
  impl_->tokens.clear();
  impl_->is_packed = false;
  const char* const begin = impl_->reader.start(json);
  if (!begin || (*begin != '{' && *begin != '[')) return nullptr;
  const char* const end = impl_->add(begin, {}, 0);
  return impl_->reader.ends_at(end) ? impl_->tokens.data() : nullptr;
}

const Token* JsonTokens::parse(const Row& row) {
  if (!row.is_packed()) return parse(row.value);
  impl_->tokens.clear();
  impl_->is_packed = true;
  impl_->packed.parse(row);
  return impl_->add_fields(impl_->packed.members()) ? impl_->tokens.data() : nullptr;
}

std::uint64_t JsonTokens::names_version() const {
  return impl_->is_packed ? 2 * impl_->packed.names_version() + 1 : 2 * impl_->names.version();
}

}  // namespace flexi::rows
