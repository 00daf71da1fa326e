// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rows/data_type.hpp"
#include "tables/structure/dialect.hpp"
#include "tables/structure/expression.hpp"

namespace flexi::tables {

/// A part of an expression, in the mirror's SQL.
struct Term {
  enum class Precedence { disjunction, conjunction, negation, comparison, sum, product, atom };
  enum class Kind { computed, column, null, string, number };

  struct Collation {
    bool ignores_case = false, ignores_padding = false;
    friend bool operator==(const Collation&, const Collation&) = default;
  };

  std::string sql{};
  Type type = Type::other;  ///< other: the engines may disagree on everything but whether it is NULL
  Kind kind = Kind::computed;
  Precedence precedence = Precedence::atom;
  std::string text{};  ///< of a literal
  /// Of a column, or the first from which it is computed.
  const Column *source = nullptr, *mirror = nullptr;
  std::optional<Collation> collation{};  ///< by which the source compares it; none: by that of the other operand

  /// In parentheses, if it binds less tightly.
  std::string at(Precedence needed) const { return precedence < needed ? "(" + sql + ")" : sql; }
  bool is_number() const { return rows::holds_numbers(type); }
  /// The result of a function of it.
  Term wrapped(std::string_view before, std::string_view after) const;
};

/// Writes each operation of the source so that it gives the same result on the mirror's columns. If it cannot, it
/// fails, and all later results are meaningless.
class Terms {
 public:
  using List = std::vector<Term>;

  Terms(const TablePair& pair, const Structure& structure) : pair_(pair), structure_(structure) {}

  Term fail();
  bool has_failed() const { return has_failed_; }
  bool changes_only_ascii_case() const { return changes_only_ascii_case_; }

  Term name(const DdlToken& token);
  Term string(const std::string& text);
  static Term number(const std::string& text);
  Term cast(Term value, const DdlCursor& type);
  Term as_condition(Term value);
  Term as_number(Term value);
  /// As the value of this column.
  Term assigned(Term value, const Term& column);

  Term arithmetic(Term left, const std::string& symbol, Term right);
  /// Prepares the operands of =, <, IN, BETWEEN and the like.
  List compared(List operands, std::string_view symbol);
  Term like(Term value, const Term& pattern, bool is_negated);
  Term call(const DdlCursor& function, List arguments);
  /// Converts values of which one is the result.
  /// @return that result, without its SQL
  Term alternatives(List& values);

 private:
  Type type_of(const Column& source, const Column& mirror) const;
  Term column(const Column& source, const Column& mirror) const;
  /// Gives all the type of one, and returns that one.
  Term unify(List& values);
  Term converted(Term value, const Term& model);
  Term time_literal(const Term& value, const Term& model);
  Term bytes_literal(const Term& value);
  void compare_texts(List& operands, bool is_ordered);
  Term text_function(const std::string& name, const List& arguments);
  Term length(const Term& value, bool counts_bytes);

  const TablePair& pair_;
  const Structure& structure_;
  const Dialect &from_ = dialect_of(pair_.source.engine), &to_ = dialect_of(pair_.mirror.engine);
  bool has_failed_ = false, changes_only_ascii_case_ = false;
};

/// With commas.
std::string joined_sql(std::span<const Term> terms);

}  // namespace flexi::tables
