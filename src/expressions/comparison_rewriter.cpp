// SPDX-License-Identifier: Apache-2.0
#include "expressions/comparison_rewriter.hpp"

#include <algorithm>
#include <limits>
#include <vector>

#include "expressions/comparison.hpp"
#include "expressions/packed_value.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::expressions {

namespace {

bool has_operand_of(std::span<const Operand> operands, Operand::Type type) {
  return std::ranges::count(operands, type, &Operand::type) > 0;
}

/// Whether a double keeps its digits, and SQLite finds that double. It rounds twice, which matters from five places on.
bool is_short_number(std::string_view digits) {
  constexpr std::size_t kMaxPlaces = 4;
  const auto point = digits.find('.');
  return digits.size() <= std::numeric_limits<double>::digits10 && digits.find_first_of("eE") == digits.npos &&
         (point == digits.npos || digits.size() - point - 1 <= kMaxPlaces);
}

/// A constant, so that SQLite indexes a list of them.
std::string packed_number_sql(std::string_view digits) {
  return "CAST(x'" + runtime::to_hex(PackedValue::pack(Value::number(digits)).value()) + "' AS TEXT)";
}

}  // namespace

void ComparisonRewriter::wrap(const Operand& operand, std::string_view function) {
  constexpr std::size_t kMaxNameBytes = 80;
  if (operand.type == Operand::Type::opaque || function.empty()) return;
  if (function == "_without_nul" && constant(operand)) return;
  if (function == "_number" || function == "_comparand" || function == "_truth") note_typed(operand);
  const bool can_read_field = function == "_number" || function == "_text" || function == "_comparand";
  if (auto& sql = sql_[operand.first]; can_read_field && operand.first == operand.last && sql.starts_with("_field(")) {
    sql.insert(0, function);  // one call instead of two
    return;
  }
  sql_[operand.first].insert(0, std::string(function) + "(");
  auto& end = sql_[operand.last];
  if (function.starts_with('_')) {
    const auto& first = tokens_[operand.first];
    const std::string_view name(first.text.data(), tokens_[operand.last].end() - first.offset);
    end += ", '";
    for (const char c : name.size() > kMaxNameBytes ? "an operand" : name) end.append(c == '\'' ? 2 : 1, c);
    end += "'";
  }
  end += ")";
}

Operand ComparisonRewriter::require(const Operand& operand, Operand::Type type) {
  if (operand.type == type) return operand;
  if (type == Operand::Type::number) wrap(operand, "_number");
  if (type == Operand::Type::text) wrap(operand, "_text");
  if (type == Operand::Type::boolean) wrap(operand, "_truth");
  return operand;
}

const Token* ComparisonRewriter::constant(const Operand& operand) const {
  const auto inner = bare(operand);
  return inner.first == inner.last && operand.type == Operand::Type::text ? &tokens_[inner.first] : nullptr;
}

Operand::Type ComparisonRewriter::unify(Operands operands) {
  for (const auto type : {Operand::Type::number, Operand::Type::boolean, Operand::Type::text}) {
    if (!has_operand_of(operands, type)) continue;
    for (const auto& operand : operands) require(operand, type);
    return type;
  }
  return Operand::Type::unknown;
}

bool ComparisonRewriter::prepare_operator(Operands operands) {
  prepare_comparison(operands);
  if (prepare_rows(operands, Mixture::refused) || prepare_numbers(operands)) return true;
  if (operands.size() == 2 && is_null(operands[0])) note_null_test(operands[1]);
  if (operands.size() == 2 && is_null(operands[1])) note_null_test(operands[0]);
  note_times(operands);
  const auto type = unify(operands);
  if (type == Operand::Type::number || type == Operand::Type::boolean || has_own_rules(operands)) return true;
  if (may_compare_times(operands)) return false;
  return type == Operand::Type::text || has_operand_of(operands, Operand::Type::opaque);
}

void ComparisonRewriter::prepare_matches(Operands operands, Mixture mixture) {
  if (operands.size() < 2 || prepare_rows(operands, mixture) || prepare_numbers(operands)) return;
  const auto& subject = operands.front();
  const auto items = operands.subspan(1);
  const bool is_mixed = mixture == Mixture::allowed && has_operand_of(items, Operand::Type::text) &&
                        (has_operand_of(items, Operand::Type::number) || has_operand_of(items, Operand::Type::boolean));
  const bool lists_times = std::ranges::all_of(items, [this](auto& item) { return constant(item) && is_time(item); });
  if (lists_times) note_typed(subject);
  auto type = Operand::Type::text;
  if (lists_times && subject.type == Operand::Type::unknown) wrap(subject, "_time");
  else if (!is_mixed) type = unify(operands);
  if (type == Operand::Type::number || type == Operand::Type::boolean) return;
  if (has_own_rules(operands) || !may_compare_times(operands)) return;
  if (type == Operand::Type::unknown)
    for (const auto& operand : operands) enclose(operand, "_pack(", ")");
  enclose(subject, "(", ") COLLATE _packed");
}

void ComparisonRewriter::prepare_nullif(std::size_t name, Operands operands) {
  if (operands[1].type == Operand::Type::number) unify(operands);
  else if (may_compare_times(operands)) sql_[name] = "_nullif";
}

void ComparisonRewriter::note_null_test(const Operand& operand) {
  const auto inner = bare(operand);
  if (inner.first == inner.last && tokens_[inner.first].kind == Token::Kind::field) null_tests_.insert(inner.first);
}

void ComparisonRewriter::note_coalesce(const Operand& call, Operands arguments) {
  coalesced_[{call.first, call.last}].assign(arguments.begin(), arguments.end());
  for (const auto& argument : arguments) note_null_test(argument);
}

void ComparisonRewriter::read_empty_cells_as_null() {
  for (const auto at : null_tests_) {
    const auto call = sql_[at].rfind("(_field(");
    const bool is_unchecked = call != std::string::npos || sql_[at].starts_with("_field(");
    if (is_unchecked && typed_fields_.contains(tokens_[at].text))
      sql_[at].insert(call == std::string::npos ? 0 : call + 1, "_present");
  }
}

void ComparisonRewriter::note_typed(const Operand& operand) {
  const auto inner = bare(operand);
  if (inner.first == inner.last) typed_fields_.insert(tokens_[inner.first].text);
  for (const auto& argument : coalesced(operand)) note_typed(argument);
}

void ComparisonRewriter::note_times(Operands operands) {
  if (std::ranges::none_of(operands, [this](const Operand& operand) { return is_time(operand); })) return;
  for (const auto& operand : operands) note_typed(operand);
}

bool ComparisonRewriter::is_time(const Operand& operand) const {
  if (const auto* text = constant(operand)) return TimeValue::read(text->value).has_value();
  if (std::ranges::any_of(coalesced(operand), [this](const Operand& argument) { return is_time(argument); }))
    return true;
  return operand.type == Operand::Type::unknown &&
         tokens_[bare(operand).first].is_any({"date", "time", "datetime", "timestamp", "parse_time", "from_epoch",
                                              "current_date", "current_time", "current_timestamp"});
}

ComparisonRewriter::Operands ComparisonRewriter::coalesced(const Operand& operand) const {
  const auto inner = bare(operand);
  const auto found = coalesced_.find({inner.first, inner.last});
  if (found == coalesced_.end()) return {};
  return found->second;
}

bool ComparisonRewriter::prepare_rows(Operands operands, Mixture mixture) {
  const auto width = row_items(operands.front()).size();
  const auto is_such_row = [&](const Operand& operand) { return row_items(operand).size() == width; };
  if (width == 0 || !std::ranges::all_of(operands, is_such_row)) return false;
  for (std::size_t i = 0; i < width; ++i) {
    std::vector<Operand> cells;
    for (const auto& row : operands) cells.push_back(row_items(row)[i]);
    prepare_matches(cells, mixture);
  }
  return true;
}

bool ComparisonRewriter::prepare_numbers(Operands operands) {
  std::vector<Operand> values;
  bool has_number = false, are_short = true;
  for (const auto& operand : operands) {
    if (const auto digits = constant_number(operand)) {
      has_number = true;
      are_short &= is_short_number(*digits);
    } else if (operand.type == Operand::Type::unknown && !may_be_misread(operand)) {
      values.push_back(operand);
    } else if (!is_null(operand)) {
      return false;
    }
  }
  if (values.empty() || !has_number) return false;
  if (values.size() == 1 && are_short) {
    wrap(values.front(), "_comparand");
    return true;
  }
  for (const auto& value : values) enclose(require(value, Operand::Type::number), "_pack(", ")");
  for (const auto& operand : operands) {
    const auto digits = constant_number(operand);
    if (!digits) continue;
    for (auto at = operand.first; at <= operand.last; ++at) sql_[at].clear();
    sql_[operand.first] = packed_number_sql(*digits);
  }
  enclose(operands.front(), "(", ") COLLATE _packed");
  return true;
}

std::optional<std::string> ComparisonRewriter::constant_number(const Operand& operand) const {
  if (operand.type != Operand::Type::number) return std::nullopt;
  bool is_negative = false;
  auto at = operand.first;
  for (; tokens_[at].is_any({"(", "-", "+"}); ++at) is_negative ^= tokens_[at].is("-");
  if (tokens_[at].kind != Token::Kind::number) return std::nullopt;
  for (auto rest = at + 1; rest <= operand.last; ++rest)
    if (!tokens_[rest].is(")")) return std::nullopt;
  const auto digits = runtime::read_number(tokens_[at].text, {});
  if (!digits) return std::nullopt;
  return (is_negative ? "-" : "") + digits.value();
}

bool ComparisonRewriter::is_null(const Operand& operand) const {
  const auto inner = bare(operand);
  return inner.first == inner.last && tokens_[inner.first].is("null");
}

bool ComparisonRewriter::may_be_misread(const Operand& operand) const {
  return std::ranges::any_of(tokens_.subspan(operand.first, operand.last + 1 - operand.first), [](const Token& token) {
    return token.is("round") || (token.kind == Token::Kind::number && !is_short_number(token.text));
  });
}

bool ComparisonRewriter::may_compare_times(Operands operands) const {
  const auto may_yield_time = [this](const Operand& operand) {
    if (const auto* text = constant(operand)) return may_be_time(text->value);
    return operand.type == Operand::Type::unknown || operand.type == Operand::Type::text;
  };
  return may_yield_time(operands.front()) && std::ranges::any_of(operands.subspan(1), may_yield_time);
}

bool ComparisonRewriter::has_own_rules(Operands operands) const {
  return std::ranges::any_of(operands, [this](const Operand& operand) {
    return operand.type == Operand::Type::opaque && !is_null(operand);
  });
}

}  // namespace flexi::expressions
