// SPDX-License-Identifier: Apache-2.0
#include "expressions/direct_condition.hpp"

#include <cmath>
#include <cstdint>
#include <limits>
#include <utility>

#include "expressions/comparison.hpp"
#include "expressions/functions.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::expressions {

namespace {

/// A longer integer may exceed 64 bits, which is an error.
constexpr std::size_t kMaxDirectDigits = std::numeric_limits<std::int64_t>::digits10;
/// Numbers that are closer than this are compared by their digits.
constexpr double kRoundingMargin = 1e-12;

}  // namespace

std::optional<DirectCondition::Term> DirectCondition::compile_term(const Token& field, const Token& comparison,
                                                                   const Token& constant) {
  Term term{.field = field.path,
            .constant = constant.value,
            .if_less = comparison.is_any({"<", "<=", "!=", "<>"}),
            .if_equal = comparison.is_any({"=", "==", "<=", ">="}),
            .if_greater = comparison.is_any({">", ">=", "!=", "<>"})};
  if (field.kind != Token::Kind::field || !(term.if_less || term.if_equal || term.if_greater)) return std::nullopt;
  if (constant.kind == Token::Kind::string) {
    term.may_be_time = may_be_time(constant.value);
    term.time = TimeValue::read(constant.value);
    return term;
  }
  const auto digits = constant.text;
  if (!runtime::is_json_number(digits) || digits.size() > kMaxDirectDigits || digits.find_first_of("eE") != digits.npos)
    return std::nullopt;
  term.kind = Value::Kind::number;
  term.constant = digits;
  term.number = Value::number(digits).to_double();
  return term;
}

std::optional<DirectCondition> DirectCondition::compile(std::span<const Token> tokens) {
  DirectCondition condition;
  condition.alternatives_.emplace_back();
  for (; tokens.size() >= 4; tokens = tokens.subspan(4)) {
    auto term = compile_term(tokens[0], tokens[1], tokens[2]);
    if (!term) break;
    condition.alternatives_.back().push_back(std::move(*term));
    if (tokens[3].kind == Token::Kind::end) return condition;
    if (tokens[3].is("or")) condition.alternatives_.emplace_back();
    else if (!tokens[3].is("and")) break;
  }
  return std::nullopt;
}

std::optional<int> DirectCondition::Term::compare_with_time(const Value& value, const Document& document) const {
  const auto own = time ? TimeValue::read(value.text) : std::nullopt;
  if (own && own->kind == time->kind) return own->compare(*time);
  if (value.cell != Value::Cell::no || !document.entry().cell_format.empty()) return std::nullopt;
  if (expressions::may_be_time(value.text)) return std::nullopt;
  return value.text.compare(constant);
}

std::optional<int> DirectCondition::Term::compare(const Value& value, const Document& document) const {
  if (value.kind != kind) return std::nullopt;
  if (kind == Value::Kind::string)
    return may_be_time ? compare_with_time(value, document) : value.text.compare(constant);
  if (value.text.size() > kMaxDirectDigits) return std::nullopt;
  const double difference = value.to_double() - number;
  if (std::abs(difference) > std::abs(number) * kRoundingMargin) return difference < 0 ? -1 : 1;
  return value.text == constant ? 0 : compare_numbers(value.text, constant);
}

std::optional<bool> DirectCondition::test_all(std::span<const Term> terms, Document& document) {
  for (const auto& term : terms) {
    auto value = document.field(term.field);
    if (value && term.kind == Value::Kind::number && value.value().cell != Value::Cell::no)
      value = to_number(value.value(), document);
    if (!value) return std::nullopt;
    if (value.value().is_null()) return false;
    const auto sign = term.compare(value.value(), document);
    if (!sign) return std::nullopt;
    const bool holds = *sign == 0 ? term.if_equal : *sign < 0 ? term.if_less : term.if_greater;
    if (!holds) return false;
  }
  return true;
}

std::optional<bool> DirectCondition::test(Document& document) const {
  for (const auto& terms : alternatives_)
    if (const auto holds = test_all(terms, document); !holds || *holds) return holds;
  return false;
}

}  // namespace flexi::expressions
