// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/rule_shape.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"

namespace flexi::tables {

namespace {

void add_named_columns(std::set<std::string>& columns, const DdlTokens& expression, const Schema& table) {
  for (DdlCursor sql(expression); !sql.empty();) {
    const bool is_type = sql.accept("::");
    const auto& token = sql.take();
    if (is_type || sql.is("(") || token.kind == DdlToken::Kind::string) continue;
    if (find_in_any_case(table, token.text)) columns.insert(runtime::in_lower_case(token.text));
  }
}

bool has_same_parent(const Rule::Reference& own, const Rule::Reference& wanted) {
  const auto name = runtime::in_lower_case(own.table);
  return name == runtime::in_lower_case(wanted.table) ||
         name == runtime::in_lower_case(display_name(wanted.schema, wanted.table));
}

/// Rows that differ in (a, b) also differ in (a, b, c).
bool is_stricter_key(const RuleShape& own, const RuleShape& wanted) {
  if (own.rule.kind != Rule::Kind::unique || !own.rule.expression.empty() || own.columns.empty()) return false;
  return whole_columns(own) == own.columns && std::ranges::includes(whole_columns(wanted), own.columns);
}

}  // namespace

RuleShape RuleShape::of(const Rule& rule, const Schema& table) {
  RuleShape shape{rule};
  if (rule.kind == Rule::Kind::check) add_named_columns(shape.columns, rule.expression, table);
  else
    for (const auto& name : rule.columns) shape.columns.insert(runtime::in_lower_case(name));
  for (const auto& part : rule.parts) add_named_columns(shape.columns, part.expression, table);
  return shape;
}

std::vector<RuleShape> shapes_of(const Schema& table) {
  using enum Rule::Kind;
  auto rules = Structure::of(table).rules;
  if (!table.key.empty()) rules.push_back({.kind = unique, .columns = table.key});
  for (const auto& column : table.columns)
    if (!column.generated.empty()) rules.push_back({.kind = computed, .columns = {column.name}});
  std::vector<RuleShape> shapes;
  for (const auto& rule : rules) shapes.push_back(RuleShape::of(rule, table));
  return shapes;
}

std::set<std::string> whole_columns(const RuleShape& shape) {
  if (shape.rule.parts.empty()) return shape.columns;
  std::set<std::string> names;
  for (const auto& part : shape.rule.parts)
    if (part.expression.size() == 1 && part.prefix_length.empty() && !part.ignores_case)
      names.insert(runtime::in_lower_case(part.expression.front().text));
  return names;
}

bool satisfies(const RuleShape& own, const RuleShape& wanted) {
  using Kind = Rule::Kind;
  const auto kind = own.rule.kind;
  const bool has_same_columns = own.columns == wanted.columns;
  switch (wanted.rule.kind) {
    case Kind::unique:
      if (is_stricter_key(own, wanted)) return true;
      return kind == Kind::unique && has_same_columns &&
             (own.rule.expression.empty() || !wanted.rule.expression.empty());
    case Kind::index: return (kind == Kind::index || kind == Kind::unique) && has_same_columns;
    case Kind::foreign_key:
      return kind == Kind::foreign_key && has_same_columns && has_same_parent(own.rule.parent, wanted.rule.parent);
    case Kind::default_value: return (kind == Kind::default_value || kind == Kind::identity) && has_same_columns;
    case Kind::other:
      if (wanted.rule.name.empty()) return kind == Kind::other && has_same_columns;
      return runtime::in_lower_case(own.rule.name) == runtime::in_lower_case(wanted.rule.name);
    default: return kind == wanted.rule.kind && has_same_columns;
  }
}

}  // namespace flexi::tables
