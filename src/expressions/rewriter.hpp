// SPDX-License-Identifier: Apache-2.0
#pragma once

// SQLite converts operands silently: 'n/a' * 2 is 0, and '9' > 10. The rewriter finds the operands of an expression,
// and wraps each in the function of operand_checks.cpp that its operator needs. It only inserts text, and relies on
// SQLite to have checked the syntax.

#include <span>

#include "expressions/lexer.hpp"

namespace flexi::expressions {

enum class Use { value, condition };

struct Rewritten {
  std::string sql{};
  std::vector<Path> fields{};  ///< `_field(N)` reads one; `_number_field(N)` and the like also check it
};

/// @return an error if a function's constant argument is wrong
Parsed<Rewritten> rewrite(std::span<const Token> tokens, Use use);

}  // namespace flexi::expressions
