// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which mask a column has.
//
// Invariant: an exact name wins over a pattern, and a longer pattern over a shorter one. For one name, a table's own
//   mask wins, then that of its nearest ancestor, and then that of every table.

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/flows/mirrors/step_names.hpp"
#include "expressions/lexer.hpp"
#include "rows/schema.hpp"
#include "tables/masks/leaks.hpp"

namespace flexi::apps {

/// The expression for each column or pattern.
using Masks = std::map<std::string, std::string>;

/// Whether the expression is only the column itself, by which the user accepts that column.
bool keeps_value(const std::string& column, std::string_view expression, RowPlace place);
/// Those for these columns, by their exact names.
Masks masks_of_columns(const Masks& masks, std::span<const std::string> columns);
/// @param steps that follow the masks
tables::ColumnDecisions decisions_of(const Masks& masks, std::span<const std::string> steps, RowPlace place);

/// Divides at the commas outside parentheses.
std::vector<std::span<const expressions::Token>> items_of_step(std::span<const expressions::Token> tokens);
/// @param tokens at least one, of one text
std::string_view text_of_tokens(std::span<const expressions::Token> tokens);

std::vector<std::string> names_of_columns(const rows::Schema& table);
/// The outline of a table has them as objects of this kind, the nearest first.
inline constexpr const char* kAncestorKind = "ancestor";
std::vector<std::string> ancestors_of(const rows::Schema& outline);

/// The steps of a mirror, by table. Each `table` is an outline_of().
class MaskRules {
 public:
  explicit MaskRules(std::span<const std::string> steps);

  /// Whether it is a masked copy.
  bool hides_values() const;
  bool has_patterns() const;
  /// Whether it has a mask or filter of its own.
  bool names_table(const std::string& name) const { return masks_.contains(name) || filters_.contains(name); }
  tables::ColumnDecisions decisions(const rows::Schema& table) const;
  /// Those that hide the values of its columns, by their exact names.
  Masks hiding_masks(const rows::Schema& table) const;
  /// Likewise, without patterns and inheritance, which a steps::Chain does not know.
  Masks literal_masks(const rows::Schema& table) const;
  /// The table's filter, these masks, and the steps of all tables.
  std::vector<std::string> steps_of(const std::string& name, const Masks& masks) const;

 private:
  Masks masks_of(const std::string& name, const std::vector<std::string>& ancestors) const;

  std::map<std::string, Masks> masks_;
  std::map<std::string, std::string> filters_;
  std::vector<std::string> other_steps_;
};

}  // namespace flexi::apps
