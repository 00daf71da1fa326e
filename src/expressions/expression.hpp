// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <mutex>

#include "expressions/direct_condition.hpp"
#include "expressions/rewriter.hpp"
#include "expressions/statement.hpp"

namespace flexi::expressions {

/// An SQL expression over one record.
/// Lifetime/threads: any thread; outlives the values that it yields
class Expression {
 public:
  static Parsed<std::shared_ptr<const Expression>> compile(std::string_view text, Use use);

  /// @return invalid_argument
  core::Result<Value> evaluate(Document& document) const;
  /// For Use::condition. Null is not true.
  core::Result<bool> test(Document& document) const;

  const std::string& text() const { return program_.text; }
  std::span<const Path> fields() const { return program_.fields; }
  /// Null unless it is only a field reference.
  const Path* as_field() const { return is_field_ ? &program_.fields.front() : nullptr; }

 private:
  Program program_;
  std::optional<DirectCondition> direct_;
  bool is_field_ = false, is_number_ = false;
  mutable std::mutex mutex_;
  mutable std::vector<std::unique_ptr<Statement>> idle_;  ///< as many as have run at once
};

/// `payload -> 'a' ->> 'b'` or `json_extract(payload, '$.a.b')`.
struct PayloadExtraction {
  Path path;
  std::size_t end = 0;  ///< the token after its last string
};
/// @param tokens of a valid expression
/// @return none unless the token at `index` is the `payload` of one
std::optional<PayloadExtraction> payload_extraction_at(std::span<const Token> tokens, std::size_t index);

/// What the text of an expression or a step passes to origin(), as keys of Entry::origin.
std::vector<std::string> origin_names(std::string_view text);

}  // namespace flexi::expressions
