// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of the rewriter that knows the clauses of SELECT.
// Every column of a table or subquery holds packed values (packed_value.hpp), and an expression unpacks each column and
// subquery that it reads.

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "expressions/lexer.hpp"

namespace flexi::expressions {

struct Operand {
  /// What is known before it is evaluated. An `opaque` one must not be checked: a row, NULL, or text with a collation.
  enum class Type { unknown, number, text, boolean, opaque };

  std::size_t first = 0, last = 0;  ///< its tokens
  Type type = Type::unknown;
};

class QueryRewriter {
 protected:
  explicit QueryRewriter(std::span<const Token> tokens);
  virtual ~QueryRewriter() = default;

  // Each rewrites the expression at the current token.
  virtual Operand bare_value() = 0;
  virtual Operand condition() = 0;
  Operand value();
  /// Makes a bare value keep its type when it is stored or passed on. AND and OR then evaluate both their operands.
  virtual void keep(const Operand& operand) = 0;

  const Token& peek() const { return tokens_[at_]; }
  const Token& take() { return tokens_[at_ + 1 < tokens_.size() ? at_++ : at_]; }
  bool accept(std::string_view name) { return peek().is(name) && take().is(name); }
  Operand since(std::size_t first, Operand::Type type) const {
    return {.first = first, .last = std::max(at_, first + 1) - 1, .type = type};
  }
  void enclose(const Operand& operand, std::string_view before, std::string_view after);

  bool starts_query() const { return peek().is_any({"select", "with", "values"}); }
  // These begin after an opening parenthesis, and take the closing one.
  /// @return the number of result columns, where `*` counts as one
  std::size_t query();
  /// Of FILTER, OVER, or an aggregate's ORDER BY.
  void window();
  /// A subquery, a row or one expression.
  Operand::Type parenthesized();

  /// The rest of a name, whose first token has been taken.
  Operand::Type column(std::size_t first);
  /// Takes the name after COLLATE.
  void collation();
  /// Packs the arguments that an aggregate or window function compares or returns.
  void aggregate(const Operand& call, std::span<const Operand> arguments);
  /// Packs rows that are compared with a subquery, and keeps our collation from overriding the user's.
  void prepare_comparison(std::span<const Operand> operands);
  bool is_subquery(const Operand& operand) const;
  /// @return whether it has a collation for packed values
  bool pack(const Operand& operand);
  /// Without its parentheses and collation.
  Operand bare(Operand operand) const;
  /// Empty unless it is a row without SELECT.
  std::span<const Operand> row_items(const Operand& operand) const;

  const std::span<const Token> tokens_;
  std::vector<std::string> sql_;  ///< what each token becomes
  std::size_t at_ = 0;

 private:
  enum class Clause { other, columns, values, terms, compound_terms, limit, windows };
  /// A part of an expression that pack() need not wrap as a whole.
  struct Part {
    enum class Kind { column, scalar_query, row_query, list };
    Kind kind = Kind::column;
    std::size_t last = 0;
    std::vector<Operand> items{};  ///< of a list
  };

  /// One of the clause's items, which commas separate.
  /// @return how many result columns it has
  std::size_t item(Clause clause);
  std::vector<Operand> list();
  void pack_with_collation(const Operand& operand);
  const Part* part_of(const Operand& operand) const;
  /// The name of its last collation outside subqueries, or null.
  const Token* collation_of(const Operand& operand) const;
  bool names_collation(const Operand& operand) const { return collation_of(operand) != nullptr; }

  std::map<std::size_t, Part> parts_;      ///< by their first token
  std::map<std::size_t, int> collations_;  ///< the depth of each collation's name
  int depth_ = 0;                          ///< of subqueries
};

}  // namespace flexi::expressions
