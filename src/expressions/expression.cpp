// SPDX-License-Identifier: Apache-2.0
#include "expressions/expression.hpp"

#include <algorithm>
#include <cctype>
#include <set>

#include "expressions/functions.hpp"
#include "runtime/config/spelling.hpp"
#include "runtime/net/origin_names.hpp"

namespace flexi::expressions {

namespace {

/// Refuses what SQLite would accept with another meaning, or report at the wrong place.
Parsed<void> check_tokens(std::span<const Token> tokens) {
  constexpr std::size_t kMaxNesting = 100;
  std::vector<std::size_t> open;
  for (const auto& token : tokens) {
    if (token.is_any({"$", "?", ":", "@", "#", "{"}))
      return SyntaxError{token.offset, "unexpected " + token.value + " (a field is written $.name)"};
    if (token.is("(")) open.push_back(token.offset);
    if (open.size() > kMaxNesting) return SyntaxError{token.offset, "the parentheses are nested too deeply"};
    if (!token.is(")")) continue;
    if (open.empty()) return SyntaxError{token.offset, "this parenthesis was not opened"};
    open.pop_back();
  }
  if (!open.empty()) return SyntaxError{open.back(), "this parenthesis is not closed"};
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i].is_any({"=", "==", "!=", "<>"}) && tokens[i + 1].is("null"))
      return SyntaxError{tokens[i].offset, "write IS NULL or IS NOT NULL"};
    if (tokens[i].is("&") && tokens[i + 1].is("&")) return SyntaxError{tokens[i].offset, "write AND"};
  }
  return core::ok();
}

std::string function_hint(const std::string& name) {
  if (const auto* function = find_function(name)) return " (write " + std::string(function->signature) + ")";
  std::set<std::string> names;
  for (const auto* group : function_groups())
    for (const auto& function : group->functions)
      if (!group->title.empty()) names.emplace(function.name());
  const auto* nearest = runtime::nearest_name(name, names);
  return nearest ? " (did you mean " + *nearest + "?)" : " (see `flexiconnect functions`)";
}

SyntaxError explain(SyntaxError error, std::span<const Token> tokens) {
  const auto& token =
      *std::find_if(tokens.begin(), tokens.end() - 1, [&error](auto& each) { return each.end() > error.offset; });
  auto& message = error.message;
  if (message.ends_with("syntax error")) {
    message = token.kind == Token::Kind::end ? "syntax error: the expression is incomplete"
                                             : "syntax error at " + std::string(token.text);
    if (token.is(".")) message += " (a field is written $.name)";
  } else if (message == "not authorized") {
    message = "an expression cannot be recursive or read tables";
  } else if (message.starts_with("no such column: ")) {
    const auto name = token.kind == Token::Kind::quoted_name ? token.value : message.substr(message.find(": ") + 2);
    message += " (a field is written $." + name + ", and text '" + name + "')";
  } else if (message.contains(" function")) {
    message += function_hint(token.value);
  }
  return error;
}

/// With each field replaced by a number of the same length, SQLite's offsets are those of the text.
Parsed<void> check_syntax(Program program, std::span<const Token> tokens) {
  FLEXI_TRY(check_tokens(tokens));
  for (const auto& token : tokens)
    if (token.kind == Token::Kind::field)
      program.sql.replace(token.offset, token.text.size(), "0" + std::string(token.text.size() - 1, ' '));
  const auto prepared = Statement::prepare(program);
  if (!prepared) return explain(prepared.error(), tokens);
  return core::ok();
}

}  // namespace

Parsed<std::shared_ptr<const Expression>> Expression::compile(std::string_view text, Use use) {
  FLEXI_TRY(const auto tokens, tokenize(text));
  auto expression = std::make_shared<Expression>();
  auto& program = expression->program_;
  program.sql = program.text = text;
  program.yields = use == Use::condition ? Program::Yields::truth : Program::Yields::value;
  for (const auto& token : tokens)
    if (const auto* column = std::ranges::find(kColumns, runtime::in_lower_case(token.value));
        column != kColumns.end() && token.kind != Token::Kind::string)
      program.columns.set(column - kColumns.begin());

  if (program.yields == Program::Yields::value) {
    expression->is_field_ = tokens.size() == 2 && tokens[0].kind == Token::Kind::field;
    expression->is_number_ = runtime::is_json_number(text);
    if (expression->is_field_) program.fields = {tokens[0].path};
    if (expression->is_field_ || expression->is_number_) return expression;
  }
  FLEXI_TRY(check_syntax(program, tokens));
  FLEXI_TRY(auto rewritten, rewrite(tokens, use));
  program.sql = std::move(rewritten.sql);
  program.fields = std::move(rewritten.fields);
  auto statement = Statement::prepare(program);
  if (!statement)
    return SyntaxError{0, "the expression is too complex (" + statement.error().message +
                              "): divide it among several steps"};
  if (use == Use::condition) expression->direct_ = DirectCondition::compile(tokens);
  expression->idle_.push_back(std::move(statement).value());
  return expression;
}

core::Result<Value> Expression::evaluate(Document& document) const {
  if (is_field_) return document.field(program_.fields.front());
  if (is_number_) return Value::number(program_.text);
  if (const auto holds = direct_ ? direct_->test(document) : std::nullopt) return Value::boolean(*holds);
  std::unique_lock lock(mutex_);
  if (idle_.empty()) {
    auto prepared = Statement::prepare(program_);
    if (!prepared) return core::internal(prepared.error().message);
    idle_.push_back(std::move(prepared).value());
  }
  auto statement = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  auto value = statement->evaluate(document);
  lock.lock();
  idle_.push_back(std::move(statement));
  return value;
}

core::Result<bool> Expression::test(Document& document) const {
  FLEXI_TRY(const auto value, evaluate(document));
  return value.text == "true";
}

std::optional<PayloadExtraction> payload_extraction_at(std::span<const Token> tokens, std::size_t index) {
  if (!tokens[index].is("payload")) return std::nullopt;
  const bool is_extracted = index >= 2 && tokens[index - 2].is("json_extract");
  std::string path = "$";
  auto at = index + 1;
  for (; tokens[at].is_any({"->", "->>"}) || (is_extracted && at == index + 1); at += 2) {
    if (tokens[at + 1].kind != Token::Kind::string) break;
    const auto& part = tokens[at + 1].value;
    const bool is_word = std::ranges::all_of(part, [](unsigned char c) { return std::isalpha(c) != 0 || c == '_'; });
    path += part.starts_with('$') ? part.substr(1) : is_word ? "." + part : ".\"" + part + "\"";
  }
  const auto parsed = tokenize(path);
  if (at == index + 1 || !parsed || parsed.value().size() != 2) return std::nullopt;
  return PayloadExtraction{.path = parsed.value().front().path, .end = at};
}

std::vector<std::string> origin_names(std::string_view text) {
  std::vector<std::string> names;
  const auto tokens = tokenize(text);
  for (std::size_t i = 0; tokens && i + 2 < tokens.value().size(); ++i) {
    const auto* token = &tokens.value()[i];
    if (token[0].value != "origin" || !token[1].is("(")) continue;
    ++token;
    while (token->is("(")) ++token;
    names.push_back(runtime::net::normalized_origin_name(token->value));
  }
  return names;
}

}  // namespace flexi::expressions
