// SPDX-License-Identifier: Apache-2.0
#include "expressions/template.hpp"

#include "expressions/expression.hpp"
#include "expressions/nullable_template.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

namespace {

struct Placeholder {
  std::string_view before, expression;
};

/// Removes the text up to the end of the next complete placeholder.
std::optional<Placeholder> take_placeholder(std::string_view& text) {
  const auto open = text.find("{{");
  char quote = 0;
  for (auto at = open; at < text.size(); ++at) {
    if (quote == 0 && text.substr(at).starts_with("}}")) {
      const Placeholder placeholder{text.substr(0, open), runtime::trimmed(text.substr(open + 2, at - open - 2))};
      text.remove_prefix(at + 2);
      return placeholder;
    }
    if (text[at] == quote) quote = 0;
    else if (quote == 0 && (text[at] == '\'' || text[at] == '"')) quote = text[at];
  }
  return std::nullopt;
}

/// Whether the call at the start of `tokens` reads the clock: its time is 'now', or is left out.
bool reads_clock(std::span<const Token> tokens) {
  if (!tokens[0].is_any({"date", "time", "datetime", "julianday", "unixepoch", "strftime"})) return false;
  int depth = 0, commas = 0;
  for (const auto& token : tokens.subspan(1)) {
    if (token.kind == Token::Kind::string && runtime::in_lower_case(token.value) == "now") return true;
    depth += token.is("(") - token.is(")");
    commas += depth == 1 && token.is(",");
    if (depth == 0) break;
  }
  return tokens[0].is("strftime") ? commas == 0 : tokens[2].is(")");
}

/// A message whose target changed between two attempts would be stored in both.
Parsed<std::shared_ptr<const Expression>> compile_repeatable(std::string_view text) {
  FLEXI_TRY(auto expression, Expression::compile(text, Use::value));
  FLEXI_TRY(const auto tokens, tokenize(text));
  for (std::span rest(tokens); rest.size() > 1; rest = rest.subspan(1)) {
    const bool is_call = rest[1].is("(");
    if (rest[0].is_any({"current_date", "current_time", "current_timestamp"}) || (is_call && reads_clock(rest)))
      return SyntaxError{.offset = rest[0].offset,
                         .message =
                             "the current time could give a retried message a second target (use accepted_at())"};
    if (is_call && rest[0].is_any({"random", "randomblob"}))
      return SyntaxError{.offset = rest[0].offset,
                         .message = "a random value could give a retried message a second target (set it in a step)"};
  }
  return expression;
}

struct CompiledTemplate final : Template {
  /// Each expression, and the text before it.
  std::vector<std::pair<std::string, std::shared_ptr<const Expression>>> parts;
  std::string ending, null_text;
  Escape escape;

  core::Result<void> append(const Expression& expression, Document& document, std::string& out) const {
    FLEXI_TRY(const auto value, expression.evaluate(document));
    if (value.is_null() && !null_text.empty() && expression.as_field() && document.has_field(*expression.as_field()))
      return escape(null_text, out);
    if (value.is_null())
      return core::invalid_argument("the value is missing or null (give it a default with coalesce())");
    if (value.is_container()) return core::invalid_argument("the value is " + describe(value));
    if (const auto escaped = escape(value.text, out); !escaped)
      return core::invalid_argument(excerpt(value.text) + " " + escaped.error().message);
    return core::ok();
  }

  core::Result<std::string> render(const core::Entry& entry, std::string_view action) const override {
    Arena arena;
    Document document(entry, action, arena);
    std::string text;
    for (const auto& [before, expression] : parts)
      if (const auto appended = append(*expression, document, text += before); !appended)
        return core::invalid_argument("{{ " + expression->text() + " }}: " + appended.error().message);
    return text += ending;
  }
};

}  // namespace

core::Result<std::shared_ptr<const Template>> Template::compile(std::string_view text, Escape escape) {
  return compile_nullable_template(text, std::move(escape), {});
}

core::Result<std::shared_ptr<const Template>> compile_nullable_template(std::string_view text, Template::Escape escape,
                                                                        std::string_view null_text) {
  auto compiled = std::make_shared<CompiledTemplate>();
  while (const auto placeholder = take_placeholder(text)) {
    const auto source = placeholder->expression;
    auto expression = compile_repeatable(source);
    if (!expression)
      return core::invalid_argument("{{ " + std::string(source) + " }}, column " +
                                    std::to_string(column_at(source, expression.error().offset)) + ": " +
                                    expression.error().message);
    compiled->parts.emplace_back(placeholder->before, std::move(expression).value());
  }
  if (text.contains("{{")) return core::invalid_argument("a {{ has no closing }}");
  compiled->ending = text;
  compiled->null_text = null_text;
  compiled->escape = std::move(escape);
  return compiled;
}

std::vector<std::string> Template::origin_names(std::string_view text) {
  std::vector<std::string> names;
  while (const auto placeholder = take_placeholder(text))
    std::ranges::move(expressions::origin_names(placeholder->expression), std::back_inserter(names));
  return names;
}

}  // namespace flexi::expressions
