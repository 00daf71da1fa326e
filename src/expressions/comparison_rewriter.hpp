// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of the rewriter that checks operands and prepares their comparison. SQLite compares text by its bytes and
// fractions as doubles. It is left to do so wherever a constant shows that this gives the right result.

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "expressions/query_rewriter.hpp"

namespace flexi::expressions {

class ComparisonRewriter : protected QueryRewriter {
 protected:
  using QueryRewriter::QueryRewriter;
  /// The first is compared with each of the others.
  using Operands = std::span<const Operand>;
  /// Whether a list may have both text and numbers, and so expects either.
  enum class Mixture { refused, allowed };

  /// The internal functions also get the operand's text, for their errors.
  void wrap(const Operand& operand, std::string_view function);
  Operand require(const Operand& operand, Operand::Type type);
  /// Null unless it is a string.
  const Token* constant(const Operand& operand) const;

  /// For =, <, IS, BETWEEN and the like.
  /// @return false: a function must replace the operator
  bool prepare_operator(Operands operands);
  /// For the list of IN, and for CASE with a base.
  void prepare_matches(Operands operands, Mixture mixture);
  /// @param name the token of the function
  void prepare_nullif(std::size_t name, Operands operands);

  // An empty cell is null where a number, a boolean or a time is needed. If the expression uses a field in that way,
  // its tests for null must agree, as in `$.n IS NULL OR $.n < 5`.
  void note_null_test(const Operand& operand);
  void note_coalesce(const Operand& call, Operands arguments);
  /// Call it last.
  void read_empty_cells_as_null();

 private:
  void note_typed(const Operand& operand);
  void note_times(Operands operands);
  /// Whether it is known to be a time.
  bool is_time(const Operand& operand) const;
  /// Empty unless it is a call of coalesce().
  Operands coalesced(const Operand& operand) const;

  /// Makes all operands agree with those whose type is known.
  /// @return that type, or Type::unknown
  Operand::Type unify(Operands operands);
  /// @return false unless all are rows without subqueries
  bool prepare_rows(Operands operands, Mixture mixture);
  /// Makes the comparison of values with constant numbers exact.
  /// @return false unless it is such a comparison
  bool prepare_numbers(Operands operands);

  /// In JSON's syntax. None unless it is a constant number.
  std::optional<std::string> constant_number(const Operand& operand) const;
  bool is_null(const Operand& operand) const;
  /// Whether SQLite may have converted its digits to a double, which it sometimes misses by a bit.
  bool may_be_misread(const Operand& operand) const;
  bool may_compare_times(Operands operands) const;
  /// Whether one is a row, a blob, or text with a collation.
  bool has_own_rules(Operands operands) const;

  std::map<std::pair<std::size_t, std::size_t>, std::vector<Operand>> coalesced_;  ///< by a call's first and last token
  std::set<std::string_view> typed_fields_;
  std::set<std::size_t> null_tests_;  ///< the tokens of fields
};

}  // namespace flexi::expressions
