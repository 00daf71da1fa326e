// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "expressions/expression.hpp"

namespace flexi::expressions {

/// Where a path leads in a change event: `$.after.email` has the member "after" and the column "email".
struct EventField {
  std::string_view member{}, column{};  ///< empty: the path ends before it
  bool is_whole_column = false;
  static EventField of(const Path& path);
};

/// What an expression or a step names of a change event.
struct EventUse {
  bool names_row = false;
  /// It tells the kinds of change apart, by `$.op`, `$.before` or `$.after IS NULL`, and so handles deletes itself.
  bool tests_operation = false;
  EventUse& operator|=(const EventUse& other);
};

/// An expression that respects a document's RowPass, if there is one.
/// Lifetime/threads: as Expression
class RowExpression {
 public:
  explicit RowExpression(std::shared_ptr<const Expression> expression);

  const Expression& plain() const { return *expression_; }
  const EventUse& use() const { return use_; }
  /// Whether it reads no other part of the row.
  bool reads_only_column(std::string_view column) const;
  bool is_constant() const { return is_constant_; }
  bool is_volatile() const { return is_volatile_; }

  /// @return kUnknownValueCode if it needs an unknown value
  core::Result<Value> evaluate(Document& document) const;
  /// For a filter. An event passes if the result is unknown, which its RowPass records.
  core::Result<bool> passes(Document& document) const;

 private:
  /// Of a condition that needs an unknown value: `unknown AND false` is still false.
  /// @return none: unknown
  std::optional<bool> decide_by_operands(Document& document) const;
  void compile_operands() const;

  const std::shared_ptr<const Expression> expression_;
  std::vector<Path> extracted_;  ///< from `payload`, with ->, ->> or json_extract()
  EventUse use_;
  bool is_volatile_ = false, is_constant_ = false;

  mutable std::once_flag has_operands_;
  mutable std::string_view connective_;  ///< "or", "and" or "not"; empty: it has none
  mutable std::vector<std::unique_ptr<RowExpression>> operands_;
};

}  // namespace flexi::expressions
