// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/step_names.hpp"

#include <algorithm>
#include <optional>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "expressions/mask_calls.hpp"

namespace flexi::apps {

namespace {

using expressions::Token;

/// The part of the path that is within the row. Empty: it is the whole row or message. None: it is elsewhere.
std::optional<std::span<const expressions::Path::Segment>> path_in_row(const Token& field, RowPlace place) {
  const std::span segments(field.path.segments);
  if (segments.empty()) return segments;
  if (segments.front().index) return std::nullopt;
  if (place == RowPlace::root) return segments;
  return segments.front().name == "after" ? std::optional(segments.subspan(1)) : std::nullopt;
}

/// @param item `$.name = EXPRESSION`
bool hashes_own_value(std::span<const Token> item) {
  const auto is_hash = [](const Token& token) { return token.is_any({"md5", "sha1", "sha256", "hmac_sha256"}); };
  const auto is_other_field = [&item](const Token& token) {
    return token.kind == Token::Kind::field && token.path.segments != item.front().path.segments;
  };
  if (std::ranges::any_of(item, is_other_field)) return false;
  const auto text = text_of_tokens(item);
  const bool names_field = std::ranges::count(item, Token::Kind::field, &Token::kind) > 1;
  if (names_field) return std::ranges::any_of(item, is_hash) || expressions::calls_mask(text);
  return expressions::with_masked_field(text, "$") != text;
}

}  // namespace

StepNames StepNames::of(std::span<const std::string> steps, RowPlace place) {
  StepNames names;
  std::set<std::string> added;
  bool has_source_columns = true;
  for (const auto& step : steps) {
    const auto tokens = expressions::tokenize(step);
    if (!tokens) continue;  // whatever runs it reports that
    const auto& verb = tokens.value().front();
    if (!verb.is_any({"remove", "set"})) {
      has_source_columns &= verb.is_any({"where", "mask", "table", "key", "header"});
      continue;
    }
    for (const auto item : items_of_step(std::span(tokens.value()).subspan(1))) {
      const auto path = item.front().kind == Token::Kind::field ? path_in_row(item.front(), place) : std::nullopt;
      if (!path) continue;
      has_source_columns &= !path->empty();
      if (path->empty()) continue;
      const auto& column = path->front().name;
      if (!path->back().index) names.edits.emplace(column, path->size() == 1 ? "" : path->back().name);
      const bool hides = verb.is("remove") || hashes_own_value(item);
      if (hides && has_source_columns && !added.contains(column)) names.required.push_back(column);
      if (!hides) added.insert(column);
    }
  }
  return names;
}

}  // namespace flexi::apps
