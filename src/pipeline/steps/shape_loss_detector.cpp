// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/shape_loss_detector.hpp"

#include <regex>

#include "expressions/ambiguous_names.hpp"
#include "expressions/json_parser.hpp"

namespace flexi::pipeline {

namespace {

using expressions::Token;

/// An expression that names the first JSON field that `when` compares with a number although its value is text. Empty:
/// it compares none.
std::string find_text_operand(const std::string& when) {
  const std::string field =
      R"re(((?:payload(?:\s*->\s*'[^']*')*\s*->>\s*'[^']*')|json_extract\s*\(\s*payload\s*,\s*'[^']*'\s*\)))re";
  const std::string compares = R"re(\s*(?:[<>]=?|[=!]=|=|<>)\s*)re";
  const std::regex pattern(field + R"re(\s*\)*(?:)re" + compares +
                               R"re(|\s+(?:not\s+)?(?:between\s+|in\s*\(\s*))[-+.]*\d|\d)re" + compares + field,
                           std::regex::icase);
  std::string cases;
  for (std::sregex_iterator match(when.begin(), when.end(), pattern), end; match != end; ++match) {
    const auto operand = (*match)[(*match)[1].matched ? 1 : 2].str();
    cases += " WHEN typeof(" + operand + ") = 'text' THEN '" + std::regex_replace(operand, std::regex("'"), "''") + "'";
  }
  return cases.empty() ? "" : "CASE" + cases + " END";
}

/// In `"total" > 100`, SQLite takes the unknown name for a string, and so selects every message.
void detect_quoted_name(const std::string& when, const core::Diagnostics& diagnostics) {
  const std::regex pattern(R"re((?:^|\(|\b(?:and|or|not)\b)\s*(["'])([^"']*)\1\s*(?:[<>]=?|[=!]=|=|<>)\s*[-+.]*\d)re",
                           std::regex::icase);
  std::smatch match;
  if (!std::regex_search(when, match, pattern) ||
      (match[1] == '"' && std::ranges::count(expressions::kColumns, match[2].str()) > 0))
    return;
  diagnostics.report("text-compared-with-number"_code,
                     "when compares text with a number: \"" + match[2].str() + "\" is a constant",
                     "a field is written payload ->> '$." + match[2].str() + "'");
}

/// Whether a subquery that is used as a value may have several rows, of which SQLite takes the first.
/// @param tokens from its SELECT on
bool may_drop_rows(std::span<const Token> tokens) {
  bool has_rows = false, has_aggregate = false;
  for (std::size_t i = 0, depth = 1; depth > 0 && i + 1 < tokens.size(); ++i) {
    const auto& token = tokens[i];
    if (token.is("(")) ++depth;
    if (token.is(")")) --depth;
    has_rows |= token.is_any({"json_each", "json_tree", "union"});
    has_aggregate |= !has_rows && token.is_any({"count", "sum", "total", "avg", "min", "max", "group_concat",
                                                "json_group_array", "json_group_object"});
    if (depth == 1 && token.is("group")) has_aggregate = false;
    if (depth == 1 && token.is("limit")) return false;
  }
  return has_rows && !has_aggregate;
}

/// SQLite prints 15 digits.
bool has_long_number(std::string_view json) {
  constexpr std::size_t kRun = 16;
  const auto is_numeric = [json](std::size_t at) {
    return at < json.size() && ((json[at] >= '0' && json[at] <= '9') || json[at] == '.');
  };
  for (std::size_t at = 0; at < json.size(); at += kRun) {
    auto begin = at, end = at;
    while (is_numeric(end)) ++end;
    while (end > at && is_numeric(begin - 1)) --begin;
    if (end - begin >= kRun) return true;
  }
  return false;
}

}  // namespace

ShapeLossDetector::ShapeLossDetector(const expressions::Expression* when, const expressions::Expression* shape,
                                     core::Diagnostics diagnostics)
    : diagnostics_(std::move(diagnostics)) {
  if (when) fields_.assign(when->fields().begin(), when->fields().end());
  if (when && !when->is_strict()) {
    detect_quoted_name(when->text(), diagnostics_);
    // The match may have been inside a string.
    if (auto operand = expressions::Expression::compile(find_text_operand(when->text()), expressions::Use::value,
                                                        expressions::Expression::Dialect::compatible))
      text_operand_ = std::move(operand).value();
  }
  if (shape) inspect_shape(*shape);
  ambiguous_names_ = expressions::ambiguous_names((when ? when->text() : "") + "\n" + (shape ? shape->text() : ""));
}

void ShapeLossDetector::inspect_shape(const expressions::Expression& shape) {
  const auto tokens = expressions::tokenize(shape.text()).value();
  for (const auto& field : shape.fields()) extractions_.push_back({field});
  for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
    if (tokens[i].is("json_quote")) found_text_ = true;
    if (tokens[i].is("select") && !(i >= 2 && tokens[i - 2].is_any({"exists", "in", "from", "join"})) &&
        may_drop_rows(std::span(tokens).subspan(i)))
      diagnostics_.report("shape-drops-rows"_code, "shape takes only the first row of its SELECT",
                          "For one message per element, use the step `split` (or add LIMIT 1)");
    const auto extraction = payload_extraction_at(tokens, i);
    if (!extraction) continue;
    const auto at = extraction->end;
    const bool is_result = tokens[at].is_any({",", ")"}) || at + 1 == tokens.size();
    extractions_.push_back({.path = extraction->path, .converts = is_result && !tokens[at - 2].is("->")});
  }
}

bool ShapeLossDetector::check_input(expressions::Document& document) {
  constexpr std::uint64_t kAlwaysChecked = 16, kSampleInterval = 1024;
  const auto count = evaluations_.fetch_add(1, std::memory_order_relaxed);
  if (count >= kAlwaysChecked && count % kSampleInterval != 0) return false;
  if (count == 0) expressions::report_ambiguous_names(ambiguous_names_, document, diagnostics_.about("when or shape"));
  if (!text_operand_ || found_operand_) return true;
  const auto json = text_operand_->evaluate(document);
  const auto operand = json ? parse_json(json.value().text, document.arena()) : json;
  if (!operand || operand.value().is_null()) return true;
  const std::string text(operand.value().text);
  found_operand_ = true;
  diagnostics_.report("text-compared-with-number"_code,
                      "when compares text with a number: " + text + " is text, which is greater than any number",
                      "Write CAST(" + text + " AS REAL), or add ?types=COLUMN:number to a CSV source");
  return true;
}

void ShapeLossDetector::check_fields() {
  for (const auto& field : fields_) field.report_if_never_found(diagnostics_.about("when"));
}

void ShapeLossDetector::check_result(expressions::Document& document, std::string_view json, bool is_sampled) {
  if (json.starts_with('"') && !found_text_) {
    found_text_ = true;
    diagnostics_.report("shape-quotes-text"_code, "shape yields text, which is delivered in quotes, as JSON",
                        "for bare text, use the step `text`");
  }
  const bool may_lack = !found_null_ && json.contains("null");
  const bool may_round = !found_rounding_ && std::ranges::any_of(extractions_, &Extraction::converts) &&
                         (is_sampled || has_long_number(document.record().value_bytes()));
  if (extractions_.empty() || (!may_lack && !may_round)) return;
  const auto root = document.root();
  if (!root) return;
  for (const auto& [path, converts] : extractions_) {
    const auto* value = path.find(root.value());
    if (!value && may_lack && !found_null_) {
      found_null_ = true;
      diagnostics_.report("shape-adds-null"_code, "shape turns the missing field " + path.text + " into null",
                          "the step `select` leaves it out");
    }
    if (!value || !converts || value->to_integer() || json.contains(value->text)) continue;
    const bool is_changed =
        value->kind == expressions::Value::Kind::number || value->kind == expressions::Value::Kind::boolean;
    if (!is_changed || found_rounding_) continue;
    found_rounding_ = true;
    diagnostics_.report("shape-changes-value"_code,
                        "shape changes " + path.text +
                            ", because ->> and json_extract() round numbers and make booleans 1 or 0",
                        "the step `select` keeps values exactly");
  }
}

}  // namespace flexi::pipeline
