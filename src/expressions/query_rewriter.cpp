// SPDX-License-Identifier: Apache-2.0
// Source: https://sqlite.org/lang_select.html

#include "expressions/query_rewriter.hpp"

#include "runtime/config/typed_values.hpp"

namespace flexi::expressions {

QueryRewriter::QueryRewriter(std::span<const Token> tokens) : tokens_(tokens) {
  for (const auto& token : tokens) sql_.emplace_back(token.text);
}

void QueryRewriter::enclose(const Operand& operand, std::string_view before, std::string_view after) {
  sql_[operand.first].insert(0, before);
  sql_[operand.last] += after;
}

Operand QueryRewriter::value() {
  const auto operand = bare_value();
  keep(operand);
  return operand;
}

/// Expressions only follow certain keywords, so all else is skipped: names, aliases, and lists of columns.
std::size_t QueryRewriter::query() {
  ++depth_;
  auto clause = Clause::other;
  bool is_compound = false;
  std::size_t columns = 0;
  while (peek().kind != Token::Kind::end && !accept(")")) {
    const auto& token = take();
    const auto name = runtime::in_lower_case(token.value);
    if (token.is_any({"select", "values"})) {
      clause = token.is("select") ? Clause::columns : Clause::values;
      if (!accept("distinct")) accept("all");
      columns = item(clause);
    } else if (token.is(",") || (token.is("offset") && clause == Clause::limit)) {
      const auto added = item(clause);
      if (clause == Clause::columns) columns += added;
    } else if (token.is_any({"group", "order", "limit"})) {
      accept("by");
      clause = token.is("limit")                  ? Clause::limit
               : token.is("order") && is_compound ? Clause::compound_terms
                                                  : Clause::terms;
      item(clause);
    } else if (token.is_any({"where", "having", "on"})) {
      condition();
    } else if (token.is_any({"from", "union", "intersect", "except"})) {
      clause = Clause::other;
      is_compound |= !token.is("from");
    } else if (token.is("window") && at_ + 1 < tokens_.size() && tokens_[at_ + 1].is("as")) {
      clause = Clause::windows;
    } else if ((name == "json_each" || name == "json_tree") && accept("(")) {
      for (const auto& argument : list()) enclose(argument, "_json_text(", ")");
    } else if (token.is("(") && clause == Clause::windows) {
      window();
    } else if (token.is("(")) {
      query();
    }
  }
  --depth_;
  return columns;
}

std::size_t QueryRewriter::item(Clause clause) {
  if (clause == Clause::other || clause == Clause::windows) return 0;
  if (clause == Clause::values && accept("(")) {
    const auto cells = list();
    for (const auto& cell : cells) pack_with_collation(cell);
    return cells.size();
  }
  if (accept("*")) return 1;
  const auto operand = value();
  const auto inner = bare(operand);
  const bool is_ordinal =
      clause != Clause::columns && inner.first == inner.last && tokens_[inner.first].kind == Token::Kind::number;
  if (clause == Clause::limit || is_ordinal || tokens_[operand.last].is("*")) return 1;
  if (clause == Clause::compound_terms) pack(operand);  // it repeats a result column, whose collation applies
  else pack_with_collation(operand);
  return 1;
}

std::vector<Operand> QueryRewriter::list() {
  std::vector<Operand> items;
  for (bool has_more = !peek().is(")"); has_more; has_more = accept(",")) items.push_back(value());
  accept(")");
  return items;
}

void QueryRewriter::window() {
  std::vector<Operand> order;
  bool is_order = false;
  while (peek().kind != Token::Kind::end && !accept(")")) {
    const auto& token = take();
    if (token.is("order")) is_order = true;
    else if (token.is_any({"by", ","}) && is_order) order.push_back(value());
    else if (token.is_any({"by", ","})) pack_with_collation(value());
    else if (token.is("where")) condition();
    else if (token.is("(")) window();
  }
  // A RANGE frame, which another window may add, computes with a single term.
  if (order.size() > 1)
    for (const auto& term : order) pack_with_collation(term);
}

Operand::Type QueryRewriter::parenthesized() {
  const auto first = at_ - 1;
  if (!starts_query()) {
    std::vector items{bare_value()};
    while (accept(",")) items.push_back(bare_value());
    accept(")");
    if (items.size() > 1)
      for (const auto& cell : items) keep(cell);
    parts_[first] = {.kind = Part::Kind::list, .last = at_ - 1, .items = items};
    return items.size() == 1 ? items.front().type : Operand::Type::opaque;
  }
  const bool is_row = query() > 1;
  parts_[first] = {.kind = is_row ? Part::Kind::row_query : Part::Kind::scalar_query, .last = at_ - 1};
  if (is_row) return Operand::Type::opaque;
  enclose(since(first, Operand::Type::unknown), "_unpack(", ")");
  return Operand::Type::unknown;
}

Operand::Type QueryRewriter::column(std::size_t first) {
  while (accept(".")) take();
  const auto name = since(first, Operand::Type::unknown);
  if (depth_ == 0 || tokens_[name.last].is_any({"*", "current_date", "current_time", "current_timestamp"}))
    return name.type;
  enclose(name, "_unpack(", ")");
  if (!tokens_[name.last].is_any({"rowid", "oid", "_rowid_"}))
    parts_[first] = {.kind = Part::Kind::column, .last = name.last};
  return name.type;
}

void QueryRewriter::collation() {
  collations_[at_] = depth_;
  if (runtime::in_lower_case(peek().value) == "binary") sql_[at_] = "_bytes";
  take();
}

void QueryRewriter::aggregate(const Operand& call, std::span<const Operand> arguments) {
  const auto& name = tokens_[call.first];
  // Beside a window function, the results of aggregates are stored too.
  if (name.is_any({"json_group_array", "json_group_object"}) &&
      std::ranges::any_of(tokens_, [](auto& token) { return token.is("over"); }))
    enclose(call, "json(", ")");
  const bool compares = name.is_any({"min", "max", "count"}) && arguments.size() == 1;
  if (arguments.empty() || !(compares || name.is_any({"first_value", "last_value", "nth_value", "lag", "lead"})))
    return;
  pack_with_collation(arguments.front());
  if (arguments.size() == 3) pack(arguments.back());  // the default of lag() and lead()
  enclose(call, "_unpack(", ")");
}

void QueryRewriter::prepare_comparison(std::span<const Operand> operands) {
  const auto is_row = [this](const Operand& operand) {
    const auto* part = part_of(bare(operand));
    return part && (part->kind == Part::Kind::row_query || part->kind == Part::Kind::list);
  };
  if (std::ranges::any_of(operands, is_row) &&
      std::ranges::any_of(operands, [this](auto& operand) { return is_subquery(operand); })) {
    for (const auto& operand : operands) pack(operand);
    return;
  }
  // A collation that was inserted within the left operand would take precedence.
  const auto* name = operands.size() == 2 ? collation_of(operands[1]) : nullptr;
  if (!name || names_collation(operands[0]) || is_row(operands[0])) return;
  enclose(operands[0], "(", ") COLLATE " + std::string(name->text));
}

bool QueryRewriter::is_subquery(const Operand& operand) const {
  const auto* part = part_of(bare(operand));
  return part && (part->kind == Part::Kind::scalar_query || part->kind == Part::Kind::row_query);
}

bool QueryRewriter::pack(const Operand& operand) {
  const auto inner = bare(operand);
  const auto* part = part_of(inner);
  if (!part) {
    enclose(operand, "_pack(", ")");
  } else if (part->kind == Part::Kind::list) {
    for (const auto& cell : part->items) pack(cell);
  } else {
    // It is not unpacked, so a column keeps its name.
    for (const auto at : {inner.first, inner.last}) sql_[at] = tokens_[at].text;
  }
  return (part && part->kind == Part::Kind::column) || names_collation(operand);
}

void QueryRewriter::pack_with_collation(const Operand& operand) {
  if (!pack(operand)) sql_[operand.last] += " COLLATE _packed";
}

const QueryRewriter::Part* QueryRewriter::part_of(const Operand& operand) const {
  const auto found = parts_.find(operand.first);
  return found != parts_.end() && found->second.last == operand.last ? &found->second : nullptr;
}

Operand QueryRewriter::bare(Operand operand) const {
  while (collations_.contains(operand.last)) operand.last -= 2;
  const auto* part = part_of(operand);
  return part && part->items.size() == 1 ? bare(part->items.front()) : operand;
}

std::span<const Operand> QueryRewriter::row_items(const Operand& operand) const {
  const auto* part = part_of(bare(operand));
  if (!part) return {};
  return part->items;
}

const Token* QueryRewriter::collation_of(const Operand& operand) const {
  const Token* name = nullptr;
  for (auto each = collations_.lower_bound(operand.first); each != collations_.upper_bound(operand.last); ++each)
    if (each->second == depth_) name = &tokens_[each->first];
  return name;
}

}  // namespace flexi::expressions
