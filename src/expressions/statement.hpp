// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <bitset>

#include "expressions/document.hpp"
#include "expressions/lexer.hpp"

namespace flexi::expressions {

inline constexpr std::array<std::string_view, 6> kColumns{"payload", "key", "type", "headers", "id", "action"};

/// What SQLite evaluates for an expression.
struct Program {
  enum class Yields { truth, value };
  std::string text{};  ///< as the user wrote it
  std::string sql{};
  Yields yields = Yields::value;
  std::vector<Path> fields{};
  std::bitset<kColumns.size()> columns{};  ///< those that it names
};

/// A program on a connection of its own. It sees no table, file or second statement, and its instructions are counted,
/// so it ends.
/// Lifetime/threads: one thread at a time; the program outlives it
class Statement {
 public:
  /// @return SQLite's error, with its offset in Program::sql
  static Parsed<std::unique_ptr<Statement>> prepare(const Program& program);
  virtual ~Statement() = default;
  virtual core::Result<Value> evaluate(Document& document) = 0;
};

}  // namespace flexi::expressions
