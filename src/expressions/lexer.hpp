// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits SQL into tokens, adding field references. Source: https://sqlite.org/draft/tokenreq.html

#include <initializer_list>
#include <string>
#include <vector>

#include "expressions/path.hpp"

namespace flexi::expressions {

struct SyntaxError {
  std::size_t offset = 0;  ///< in bytes
  std::string message;
};

template <class T>
using Parsed = BOOST_OUTCOME_V2_NAMESPACE::basic_result<T, SyntaxError, BOOST_OUTCOME_V2_NAMESPACE::policy::terminate>;

struct Token {
  enum class Kind { end, word, quoted_name, string, blob, number, field, symbol };
  Kind kind = Kind::end;
  std::size_t offset = 0;
  std::string_view text{};  ///< as written
  std::string value{};      ///< a word in lower case, a symbol, or what is between quotes
  Path path{};              ///< of a field

  /// Whether it is this symbol or, in any case, this word.
  bool is(std::string_view name) const { return (kind == Kind::word || kind == Kind::symbol) && value == name; }
  bool is_any(std::initializer_list<std::string_view> names) const {
    return std::ranges::any_of(names, [this](auto name) { return is(name); });
  }
  std::size_t end() const { return offset + text.size(); }
};

/// Skips whitespace and comments. The last token is of Kind::end.
Parsed<std::vector<Token>> tokenize(std::string_view text);
/// In characters, from 1.
std::size_t column_at(std::string_view text, std::size_t offset);

}  // namespace flexi::expressions
