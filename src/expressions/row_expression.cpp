// SPDX-License-Identifier: Apache-2.0
#include "expressions/row_expression.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "expressions/change_view.hpp"
#include "expressions/unknown_values.hpp"

namespace flexi::expressions {

namespace {

using TokenSpan = std::span<const Token>;

int nesting_change(const Token& token) {
  if (token.is_any({"(", "case"})) return 1;
  return token.is_any({")", "end"}) ? -1 : 0;
}

/// Whether the token begins something whose value differs between two changes of one row.
bool begins_volatile(TokenSpan tokens) {
  const auto& name = tokens.front();
  if (name.is_any({"random", "randomblob", "current_time", "current_date", "current_timestamp", "accepted_at",
                   "event_time", "header", "headers", "id"}))
    return true;
  if (tokens.size() < 4 || !tokens[1].is("(")) return false;
  if (name.is("origin")) return tokens[2].value != "topic";
  if (!name.is_any({"date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"})) return false;
  const auto is_now = [](const Token& token) { return runtime::in_lower_case(token.value) == "now"; };
  return tokens[name.is("strftime") ? 3 : 2].is(")") || std::ranges::any_of(tokens, is_now);
}

TokenSpan without_outer_parentheses(TokenSpan tokens) {
  if (tokens.size() < 3 || !tokens[0].is("(") || tokens[1].is_any({"select", "with", "values"})) return tokens;
  int depth = 0;
  for (const auto& token : tokens.first(tokens.size() - 1)) {
    depth += nesting_change(token);
    if (depth == 0) return tokens;
  }
  return without_outer_parentheses(tokens.subspan(1, tokens.size() - 2));
}

/// @return empty unless the connective occurs outside parentheses
std::vector<TokenSpan> split_condition(TokenSpan tokens, std::string_view connective) {
  std::vector<TokenSpan> operands;
  if (connective == "not") {
    if (tokens.front().is("not")) operands.push_back(tokens.subspan(1));
    return operands;
  }
  std::size_t begin = 0;
  int depth = 0, open_betweens = 0;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    depth += nesting_change(tokens[i]);
    if (depth > 0) continue;
    if (tokens[i].is("between")) {
      ++open_betweens;
    } else if (tokens[i].is("and") && open_betweens > 0) {
      --open_betweens;
    } else if (tokens[i].is(connective)) {
      operands.push_back(tokens.subspan(begin, i - begin));
      begin = i + 1;
    }
  }
  if (begin > 0) operands.push_back(tokens.subspan(begin));
  return operands;
}

core::Error unknown_value_error() {
  auto error = core::invalid_argument("the change lacks a value that the expression needs");
  error.code = kUnknownValueCode;
  return error;
}

/// Keeps only the parentheses of calls and lists, so that no others hide a pattern of neighbouring tokens.
std::vector<Token> without_grouping(std::vector<Token> tokens) {
  std::vector<Token> kept;
  std::vector<bool> is_grouping;
  bool follows_name = false;
  for (auto& token : tokens) {
    if (token.is("(")) is_grouping.push_back(!follows_name);
    const bool is_dropped = token.is_any({"(", ")"}) && !is_grouping.empty() && is_grouping.back();
    if (token.is(")") && !is_grouping.empty()) is_grouping.pop_back();
    follows_name = token.kind == Token::Kind::word &&
                   !token.is_any({"and", "or", "not", "is", "between", "case", "when", "then", "else"});
    if (!is_dropped) kept.push_back(std::move(token));
  }
  return kept;
}

/// The second field of `coalesce($.after.a, $.before.a) = …`, which is a condition on the row.
bool is_compared_fallback(TokenSpan tokens, std::size_t index) {
  if (index < 4 || !tokens[index - 4].is_any({"coalesce", "ifnull"}) || !tokens[index + 1].is(")")) return false;
  const auto first = EventField::of(tokens[index - 2].path), second = EventField::of(tokens[index].path);
  const auto compares = [](const Token& token) {
    return token.is_any({"=", "==", "!=", "<>", "<", "<=", ">", ">=", "like", "between"});
  };
  const auto& next = tokens[index + 2];
  return first.member == "after" && second.member == "before" && first.column == second.column &&
         (compares(next) || next.is_any({"in", "not"}) || (index > 4 && compares(tokens[index - 5])));
}

EventUse event_use_of(const Path& path, const Token& next) {
  const auto field = EventField::of(path);
  const bool is_row = field.member == "after";
  const bool tests_presence = is_row && field.column.empty() && next.is_any({"is", "isnull", "notnull", "not"});
  return {.names_row = is_row, .tests_operation = tests_presence || field.member == "op" || field.member == "before"};
}

}  // namespace

EventField EventField::of(const Path& path) {
  std::span segments(path.segments);
  if (!segments.empty() && segments.front().name == "payload") segments = segments.subspan(1);  // Debezium's envelope
  EventField field{.is_whole_column = segments.size() == 2};
  if (!segments.empty()) field.member = segments[0].name;
  if (segments.size() > 1) field.column = segments[1].name;
  return field;
}

EventUse& EventUse::operator|=(const EventUse& other) {
  names_row |= other.names_row;
  tests_operation |= other.tests_operation;
  return *this;
}

RowExpression::RowExpression(std::shared_ptr<const Expression> expression) : expression_(std::move(expression)) {
  const auto tokens = without_grouping(tokenize(expression_->text()).value());
  bool reads_message = !expression_->fields().empty();
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    is_volatile_ |= begins_volatile(TokenSpan(tokens).subspan(i));
    reads_message |= tokens[i].is_any({"payload", "key"});
    if (tokens[i].kind == Token::Kind::field && !is_compared_fallback(tokens, i))
      use_ |= event_use_of(tokens[i].path, tokens[i + 1]);
    if (tokens[i].kind == Token::Kind::string && tokens[i].value.starts_with("$.after")) use_.names_row = true;
    if (const auto extraction = payload_extraction_at(tokens, i)) {
      use_ |= event_use_of(extraction->path, tokens[extraction->end]);
      extracted_.push_back(extraction->path);
    }
  }
  is_constant_ = !reads_message && !is_volatile_;
}

bool RowExpression::reads_only_column(std::string_view column) const {
  const auto is_other = [column](const Path& path) {
    const auto field = EventField::of(path);
    return field.member == "after" && (field.column.empty() || field.column != column);
  };
  return std::ranges::none_of(expression_->fields(), is_other) && std::ranges::none_of(extracted_, is_other);
}

core::Result<Value> RowExpression::evaluate(Document& document) const {
  auto* pass = document.row_pass();
  if (!pass || pass->reads_unknown_as_null) return expression_->evaluate(document);
  pass->has_read_unknown = false;
  for (const auto& path : extracted_) (void)document.field(path);
  auto value = expression_->evaluate(document);
  if (pass->has_read_unknown) return unknown_value_error();
  if (!pass->is_recomputing || !is_volatile_) return value;
  // A branch such as `iif($.source.table = 'a', random(), $.after.n)` keeps the value in other tables.
  for (const auto& path : expression_->fields()) {
    const auto field = document.field(path);
    const bool is_column = field && EventField::of(path).member == "after" && !field.value().is_unknown();
    if (value && is_column && value.value().kind != Value::Kind::boolean && is_same_value(field.value(), value.value()))
      return value;
  }
  return unknown_value_error();
}

core::Result<bool> RowExpression::passes(Document& document) const {
  auto* pass = document.row_pass();
  if (pass && pass->is_recomputing && use_.tests_operation) return true;  // it selects changes, not rows
  if (pass && pass->is_recomputing && event_member(document, "before").is_unknown()) {
    auto inserted = document;
    set_event_member(inserted, "before", {});
    return passes(inserted);
  }
  const auto value = evaluate(document);
  if (value) return value.value().text == "true";
  const bool is_unknown = pass && pass->absorb(value.error());
  if (!is_unknown) return value.error();
  const auto decision = decide_by_operands(document);
  if (!decision) pass->undecided.set(pass->step);
  return decision.value_or(true);
}

std::optional<bool> RowExpression::decide_by_operands(Document& document) const {
  std::call_once(has_operands_, [this] { compile_operands(); });
  const bool decisive = connective_ == "or";
  bool is_known = !operands_.empty();
  for (const auto& operand : operands_) {
    const auto value = operand->evaluate(document);
    const auto truth = value ? std::optional(value.value().text == "true") : operand->decide_by_operands(document);
    // An operand that is not true may be null, and then so is its negation.
    if (connective_ == "not") return truth == true ? std::optional(false) : std::nullopt;
    if (truth == decisive) return decisive;
    is_known &= truth.has_value();
  }
  return is_known ? std::optional(!decisive) : std::nullopt;
}

void RowExpression::compile_operands() const {
  const std::string_view text = expression_->text();
  const auto tokens = tokenize(text).value();
  const auto condition = without_outer_parentheses(TokenSpan(tokens).first(tokens.size() - 1));
  for (const std::string_view connective : {"or", "and", "not"}) {
    std::vector<std::unique_ptr<RowExpression>> operands;
    for (const auto part : split_condition(condition, connective)) {
      if (part.empty()) return;
      const auto begin = part.front().offset;
      auto compiled = Expression::compile(text.substr(begin, part.back().end() - begin), Use::condition);
      if (!compiled) return;
      operands.push_back(std::make_unique<RowExpression>(std::move(compiled).value()));
    }
    if (operands.empty()) continue;
    connective_ = connective;
    operands_ = std::move(operands);
    return;
  }
}

}  // namespace flexi::expressions
