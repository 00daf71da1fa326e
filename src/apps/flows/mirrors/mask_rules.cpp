// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mask_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "steps/table_step.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::apps {

using expressions::Token;

namespace {

std::string between_quotes(std::string_view text, char quote) {
  std::string doubled;
  for (const char c : text) doubled.append(c == quote ? 2 : 1, c);
  return fmt::format("{0}{1}{0}", quote, doubled);
}

/// A pattern's expression names its column by that pattern.
std::string expression_for_column(const std::string& expression, const std::string& rule, const std::string& column) {
  const auto tokens = expressions::tokenize(expression);
  if (rule == column || !tokens) return expression;
  const auto placeholder = between_quotes(rule, '"');
  auto rewritten = expression;
  for (const auto& token : tokens.value() | std::views::reverse)
    if (const auto at = token.text.find(placeholder); token.kind == Token::Kind::field && at != token.text.npos)
      rewritten.replace(token.offset + at, placeholder.size(), between_quotes(column, '"'));
  return rewritten;
}

Masks without_acceptances(Masks masks) {
  std::erase_if(masks, [](const auto& mask) { return keeps_value(mask.first, mask.second, RowPlace::after); });
  return masks;
}

}  // namespace

bool keeps_value(const std::string& column, std::string_view expression, RowPlace place) {
  const auto tokens = expressions::tokenize(expression);
  if (!tokens || tokens.value().size() != 2) return false;
  const auto& path = tokens.value().front().path.segments;
  return path.size() == (place == RowPlace::after ? 2 : 1) && path.back().name == column;
}

Masks masks_of_columns(const Masks& masks, std::span<const std::string> columns) {
  Masks exact;
  for (const auto& column : columns)
    if (const auto* rule = tables::find_column_rule(masks | std::views::keys, column))
      exact.emplace(column, expression_for_column(masks.at(*rule), *rule, column));
  return exact;
}

tables::ColumnDecisions decisions_of(const Masks& masks, std::span<const std::string> steps, RowPlace place) {
  tables::ColumnDecisions decisions{.edits = StepNames::of(steps, place).edits};
  for (const auto& [column, expression] : masks) decisions.masks[column] = !keeps_value(column, expression, place);
  return decisions;
}

std::vector<std::span<const Token>> items_of_step(std::span<const Token> tokens) {
  std::vector<std::span<const Token>> items;
  int depth = 0;
  for (std::size_t begin = 0, i = 0; i < tokens.size(); ++i) {
    depth += tokens[i].is("(") - tokens[i].is(")");
    if (tokens[i].kind != Token::Kind::end && (depth > 0 || !tokens[i].is(","))) continue;
    if (i > begin) items.push_back(tokens.subspan(begin, i - begin));
    begin = i + 1;
  }
  return items;
}

std::string_view text_of_tokens(std::span<const Token> tokens) {
  return {tokens.front().text.data(), tokens.back().end() - tokens.front().offset};
}

std::vector<std::string> names_of_columns(const rows::Schema& table) {
  std::vector<std::string> names;
  for (const auto& column : table.columns) names.push_back(column.name);
  return names;
}

std::vector<std::string> ancestors_of(const rows::Schema& outline) {
  std::vector<std::string> names;
  for (const auto& object : outline.objects)
    if (object.kind == kAncestorKind) names.push_back(object.name);
  return names;
}

MaskRules::MaskRules(std::span<const std::string> texts) {
  constexpr std::size_t kHead = 3;  // table 'NAME' mask
  for (const auto& text : texts) {
    const auto tokenized = expressions::tokenize(text);
    const auto tokens = tokenized ? std::span(tokenized.value()) : std::span<const Token>();
    if (tokens.size() <= kHead || !tokens.front().is("table")) {
      other_steps_.push_back(text);
    } else if (tokens[2].is("where")) {
      filters_[tokens[1].value] = text;
    } else {
      for (const auto item : items_of_step(tokens.subspan(kHead)))
        if (item.size() > 2 && !item.front().path.segments.empty())
          masks_[tokens[1].value][item.front().path.segments.back().name] = text_of_tokens(item.subspan(2));
    }
  }
}

bool MaskRules::hides_values() const {
  return std::ranges::any_of(masks_, [](const auto& own) { return !without_acceptances(own.second).empty(); });
}

bool MaskRules::has_patterns() const {
  return std::ranges::any_of(masks_ | std::views::values | std::views::join | std::views::keys,
                             tables::is_column_pattern);
}

Masks MaskRules::masks_of(const std::string& name, const std::vector<std::string>& ancestors) const {
  Masks all;
  const auto add = [&](const std::string& owner) {
    if (const auto own = masks_.find(owner); own != masks_.end()) all.insert(own->second.begin(), own->second.end());
  };
  add(name);
  std::ranges::for_each(ancestors, add);
  add(steps::kEveryTable);
  return all;
}

tables::ColumnDecisions MaskRules::decisions(const rows::Schema& table) const {
  return decisions_of(masks_of(table.table, ancestors_of(table)), other_steps_, RowPlace::after);
}

Masks MaskRules::hiding_masks(const rows::Schema& table) const {
  return without_acceptances(masks_of_columns(masks_of(table.table, ancestors_of(table)), names_of_columns(table)));
}

Masks MaskRules::literal_masks(const rows::Schema& table) const {
  auto masks = masks_of(table.table, {});
  std::erase_if(masks, [&table](const auto& mask) { return !table.find(mask.first); });
  return without_acceptances(std::move(masks));
}

std::vector<std::string> MaskRules::steps_of(const std::string& name, const Masks& masks) const {
  std::vector<std::string> texts, items;
  if (filters_.contains(name)) texts.push_back(filters_.at(name));
  for (const auto& [column, expression] : masks)
    items.push_back(fmt::format("$.after.{} = {}", between_quotes(column, '"'), expression));
  if (!items.empty())
    texts.push_back(fmt::format("table {} mask {}", between_quotes(name, '\''), fmt::join(items, ", ")));
  texts.insert(texts.end(), other_steps_.begin(), other_steps_.end());
  return texts;
}

}  // namespace flexi::apps
