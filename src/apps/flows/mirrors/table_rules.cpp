// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/table_rules.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include "expressions/mask_calls.hpp"
#include "runtime/config/typed_values.hpp"
#include "steps/chain.hpp"

namespace flexi::apps {

using core::Result;

namespace {

using RulesByTable = std::map<std::string, RowRules>;

/// Where a message has its row.
constexpr const char *kRowOfEvent = "$.after", *kPlainRow = "$";

std::string in_step_quotes(std::string_view text, char quote) {
  std::string quoted(1, quote);
  for (const char c : text) quoted.append(c == quote ? 2 : 1, c);
  return quoted + quote;
}

std::string ruled_table_name(std::string_view written) {
  constexpr std::string_view kDefaultSchema = "public.";
  const std::string name(runtime::trimmed(written));
  return name.starts_with(kDefaultSchema) ? name.substr(kDefaultSchema.size()) : name;
}

/// These would read the message instead of the row. In a subquery, they may be columns of json_each().
Result<void> refuse_message_names(std::span<const expressions::Token> tokens) {
  using Kind = expressions::Token::Kind;
  static const std::set<std::string> kNames{"id",      "type",    "action",      "key",
                                            "payload", "headers", "accepted_at", "event_time"};
  for (const auto& token : tokens) {
    if (token.is("select")) break;
    if ((token.kind == Kind::word || token.kind == Kind::quoted_name) && kNames.contains(token.value))
      return core::invalid_argument("write the column " + token.value + " as $." + token.value);
  }
  return core::ok();
}

/// Replaces `$` by `row`, and removes comments.
Result<std::string> expression_on(const char* row, std::string_view text, expressions::Use use) {
  const auto compiled = expressions::Expression::compile(text, use);
  if (!compiled) return core::invalid_argument(compiled.error().message);
  auto tokens = expressions::tokenize(text).value();
  tokens.pop_back();
  FLEXI_TRY(refuse_message_names(tokens));
  std::string rewritten;
  std::size_t end = text.size();
  for (const auto& token : tokens) {
    if (token.offset > end) rewritten += ' ';
    if (token.kind == expressions::Token::Kind::field) rewritten.append(row).append(token.text.substr(1));
    else rewritten += token.text;
    end = token.end();
  }
  return rewritten;
}

bool reads_other_column(std::string_view expression, const std::string& column) {
  return std::ranges::any_of(expressions::tokenize(expression).value(), [&column](const expressions::Token& token) {
    const auto& segments = token.path.segments;
    return token.kind == expressions::Token::Kind::field && (segments.empty() || segments.front().name != column);
  });
}

Result<void> add_mask(RulesByTable& rules, const char* row, std::string_view text) {
  const auto equals = text.find('=');
  const auto target = text.substr(0, equals);
  const auto dot = target.rfind('.');
  const auto table = ruled_table_name(target.substr(0, dot));
  const std::string column(runtime::trimmed(target.substr(dot + 1)));
  if (equals == text.npos || dot == text.npos || table.empty() || column.empty())
    return core::invalid_argument("write TABLE.COLUMN=EXPRESSION, as in users.email=fake_email()");
  const auto completed = expressions::with_masked_field(text.substr(equals + 1), "$." + in_step_quotes(column, '"'));
  FLEXI_TRY(const auto expression, expression_on(row, completed, expressions::Use::value));
  if (table == steps::kEveryTable && reads_other_column(completed, column))
    return core::invalid_argument("a mask of every table can read only its own column: name the table instead of *");
  const bool is_first = rules[table].masks.emplace(column, expression).second;
  if (!is_first) return core::invalid_argument("this column already has a mask: combine them in one expression");
  return core::ok();
}

Result<void> add_row_filter(RulesByTable& rules, const char* row, std::string_view text) {
  const auto colon = text.find(':');
  const auto table = ruled_table_name(text.substr(0, colon));
  if (colon == text.npos || table.empty() || table.contains("$."))
    return core::invalid_argument("write TABLE:CONDITION, as in orders:$.total > 100");
  if (table == steps::kEveryTable) return core::invalid_argument("only masks take *: name the table");
  FLEXI_TRY(const auto condition, expression_on(row, text.substr(colon + 1), expressions::Use::condition));
  rules[table].conditions.insert(condition);
  return core::ok();
}

/// The filter comes first, so that it sees the source's values.
std::vector<std::string> steps_of_rules(const std::string& prefix, const std::string& row, const RowRules& rules) {
  std::string filter, mask;
  for (const auto& condition : rules.conditions) {
    filter += filter.empty() ? prefix + "where " : " AND ";
    filter += rules.conditions.size() == 1 ? condition : "(" + condition + ")";
  }
  for (const auto& [column, expression] : rules.masks) {
    mask += mask.empty() ? prefix + "mask " : ", ";
    mask += row + "." + in_step_quotes(column, '"') + " = " + expression;
  }
  std::vector texts{filter, mask};
  std::erase(texts, "");
  return texts;
}

Result<RulesByTable> parse_rules(const char* row, std::span<const std::string> masks,
                                 std::span<const std::string> filters) {
  RulesByTable by_table;
  for (const auto& text : masks)
    if (const auto added = add_mask(by_table, row, text); !added)
      return core::invalid_argument("the mask `" + text + "`: " + added.error().message);
  for (const auto& text : filters)
    if (const auto added = add_row_filter(by_table, row, text); !added)
      return core::invalid_argument("the filter `" + text + "`: " + added.error().message);
  return by_table;
}

}  // namespace

Result<RulesByTable> RowRules::parse(std::vector<std::string> masks, std::vector<std::string> filters,
                                     const std::string& only_table) {
  if (only_table.empty()) return parse_rules(kPlainRow, masks, filters);
  for (auto& mask : masks)
    if (mask.find('.') > mask.find('=')) mask.insert(0, only_table + ".");
  for (auto& filter : filters)
    if (filter.find(':') >= filter.find_first_of("$'")) filter.insert(0, only_table + ":");
  return parse_rules(kPlainRow, masks, filters);
}

void RowRules::add(const RowRules& other) {
  conditions.insert(other.conditions.begin(), other.conditions.end());
  masks.insert(other.masks.begin(), other.masks.end());
}

std::vector<std::string> RowRules::steps() const { return steps_of_rules("", kPlainRow, *this); }

Result<TableRules> TableRules::parse(std::span<const std::string> masks, std::span<const std::string> filters) {
  FLEXI_TRY(const auto by_table, parse_rules(kRowOfEvent, masks, filters));
  TableRules rules;
  for (const auto& [table, own] : by_table)
    rules.steps_[table] = steps_of_rules("table " + in_step_quotes(table, '\'') + " ", kRowOfEvent, own);
  if (const auto chain = steps::Chain::compile(rules.steps(), {}); !chain)
    return core::invalid_argument("the masks and filters: " + chain.error().message);
  return rules;
}

TableRules TableRules::of_steps(std::span<const std::string> texts) {
  TableRules rules;
  for (const auto& text : texts) {
    const auto tokens = expressions::tokenize(text);
    if (!tokens || !tokens.value().front().is("table")) break;
    rules.steps_[tokens.value()[1].value].push_back(text);
  }
  return rules;
}

std::vector<std::string> TableRules::steps() const {
  std::vector<std::string> texts;
  for (const auto& [table, own] : steps_)
    if (table != steps::kEveryTable) texts.insert(texts.end(), own.begin(), own.end());
  // Last, so that the others read the source's values.
  if (const auto common = steps_.find(steps::kEveryTable); common != steps_.end())
    texts.insert(texts.end(), common->second.begin(), common->second.end());
  return texts;
}

steps::TableUses TableRules::uses() const {
  const auto chain = steps::Chain::compile(steps(), {});
  return chain ? chain.value()->table_uses() : steps::TableUses();  // whatever runs the steps reports their error
}

std::vector<std::string> TableRules::tables_that_differ(const TableRules& other) const {
  std::vector<std::string> names;
  for (const auto& [table, own] : steps_)
    if (!other.steps_.contains(table) || other.steps_.at(table) != own) names.push_back(table);
  for (const auto& [table, own] : other.steps_)
    if (!steps_.contains(table)) names.push_back(table);
  return names;
}

}  // namespace flexi::apps
