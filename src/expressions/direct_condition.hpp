// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "expressions/document.hpp"
#include "expressions/lexer.hpp"
#include "expressions/time_value.hpp"

namespace flexi::expressions {

/// Comparisons of fields with constants, joined by AND and OR, which need no SQLite. SQLite remains the authority: it
/// gets every record for which an error or a source's format of dates could matter.
class DirectCondition {
 public:
  /// @param tokens of a valid condition
  /// @return none if it has another form
  static std::optional<DirectCondition> compile(std::span<const Token> tokens);
  /// @return none: SQLite must decide
  std::optional<bool> test(Document& document) const;

 private:
  struct Term {
    Path field;
    Value::Kind kind = Value::Kind::string;
    std::string constant{};
    double number = 0;
    bool may_be_time = false;
    std::optional<TimeValue> time{};
    bool if_less = false, if_equal = false, if_greater = false;

    /// @return negative, zero or positive
    std::optional<int> compare(const Value& value, const Document& document) const;
    std::optional<int> compare_with_time(const Value& value, const Document& document) const;
  };

  static std::optional<Term> compile_term(const Token& field, const Token& comparison, const Token& constant);
  static std::optional<bool> test_all(std::span<const Term> terms, Document& document);

  std::vector<std::vector<Term>> alternatives_;
};

}  // namespace flexi::expressions
