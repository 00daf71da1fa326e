// SPDX-License-Identifier: Apache-2.0
// The operators and functions of Terms.

#include <algorithm>
#include <utility>

#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/structure/terms.hpp"

namespace flexi::tables {

namespace {

bool has_only_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
}

bool may_have_case(const Term& value) {
  return value.kind != Term::Kind::string ||
         std::ranges::any_of(value.text, [](unsigned char c) { return c >= 'A' && c != '_'; });
}

bool is_declared(const Term& value, std::string_view part) {
  return value.source && value.source->native_type.contains(part);
}

/// An ENUM holds nothing but its labels, whatever was written to it.
bool compares_labels(const Terms::List& operands, std::string_view engine) {
  const auto& column = operands.front();
  if (column.kind != Term::Kind::column || !column.source->native_type.starts_with("enum(")) return false;
  const auto labels = ddl_tokens(column.source->native_type, engine);
  return std::ranges::all_of(std::span(operands).subspan(1), [&labels](const Term& value) {
    return value.kind == Term::Kind::string && std::ranges::count(labels, value.text, &DdlToken::text) > 0;
  });
}

}  // namespace

Term Terms::arithmetic(Term left, const std::string& symbol, Term right) {
  using Precedence = Term::Precedence;
  left = as_number(std::move(left));
  right = as_number(std::move(right));
  const auto type = std::max(left.type, right.type);
  if (type == Type::decimal && from_.has_exact_decimals != to_.has_exact_decimals) return fail();
  const bool is_unsigned =
      from_.has_checked_types && (is_declared(left, " unsigned") || is_declared(right, " unsigned"));
  if (symbol == "-" && is_unsigned) return fail();  // a negative result is an error
  // A division by zero is either an error or NULL.
  const bool has_divisor = right.kind == Term::Kind::number && right.text.find_first_of("123456789") != right.text.npos;
  if (symbol == "%" && (type != Type::integer || !has_divisor)) return fail();
  const bool is_widest = left.precedence != Precedence::atom || (left.mirror && left.mirror->native_type == "bigint");
  if (type == Type::integer && !is_widest) left.sql += to_.as_widest_integer;
  const bool is_sum = symbol == "+" || symbol == "-";
  const auto precedence = is_sum ? Precedence::sum : Precedence::product;
  return {.sql = left.at(precedence) + " " + symbol + " " + right.at(is_sum ? Precedence::product : Precedence::atom),
          .type = type,
          .precedence = precedence,
          .source = is_declared(left, " unsigned") ? left.source : right.source};
}

void Terms::compare_texts(List& operands, bool is_ordered) {
  const auto collated = std::ranges::find_if(operands, [](const Term& value) { return value.collation.has_value(); });
  auto collation = collated == operands.end() ? Term::Collation() : *collated->collation;
  if (!is_ordered && compares_labels(operands, from_.name)) return;
  const bool is_with_empty =
      operands.size() == 2 && operands.back().kind == Term::Kind::string && operands.back().text.empty();
  const bool needs_order = is_ordered && !is_with_empty;
  if (needs_order && (!from_.has_byte_order || collation.ignores_case)) fail();
  collation.ignores_case &= std::ranges::count_if(operands, may_have_case) > 1;
  for (auto& value : operands) {
    const bool is_plain = value.kind == Term::Kind::string && has_only_ascii(value.text) && !value.text.ends_with(' ');
    if (collation.ignores_padding && !is_plain) value = value.wrapped("rtrim(", ")");
    if (collation.ignores_case)
      value = is_plain ? string(runtime::in_lower_case(value.text)) : value.wrapped("lower(", ")");
  }
  if (needs_order) operands.front().sql += to_.in_byte_order;
}

Terms::List Terms::compared(List operands, std::string_view symbol) {
  const bool is_ordered = symbol != "=" && symbol != "<>";
  const auto written = operands;
  const auto type = unify(operands).type;
  if (type == Type::text) compare_texts(operands, is_ordered);
  const bool is_timestamp = type == Type::timestamp || type == Type::timestamptz;
  if (type == Type::uuid && is_ordered) fail();
  for (const auto& value : written) {
    if (value.kind != Term::Kind::string) continue;
    // As texts, midnight is after its date, and no text equals any bytes.
    const bool is_bound = &value == &written.back() && (symbol == ">=" || symbol == "<");
    const bool is_shorter = is_timestamp && value.text.size() < std::string_view("2026-04-03 17:30:00").size();
    if (!from_.comparable_time.empty() && (type == Type::bytes || (is_shorter && !is_bound))) fail();
    const bool is_in_session_zone = type == Type::timestamptz && from_.utc_suffix.empty() && !from_.has_utc_clock;
    if (is_in_session_zone) fail();
  }
  if (is_timestamp && !to_.comparable_time.empty())
    for (auto& value : operands) value = value.wrapped(std::string(to_.comparable_time) + "(", ")");
  return operands;
}

Term Terms::like(Term value, const Term& pattern, bool is_negated) {
  const bool has_escape = pattern.text.find('\\') != pattern.text.npos;
  if (value.type != Type::text || pattern.kind != Term::Kind::string || has_escape) return fail();
  if (!from_.has_inherited_collations && value.collation && value.collation->ignores_padding) return fail();
  std::string_view keyword = "LIKE";
  auto text = pattern.text;
  if (may_have_case(pattern)) {
    const bool ignores_case =
        from_.has_ascii_case || (value.collation ? value.collation->ignores_case : is_declared(value, "_ci"));
    if (ignores_case ? !has_only_ascii(text) : to_.has_ascii_case) return fail();
    if (ignores_case && to_.like_ignoring_case.empty()) {
      value = value.wrapped("lower(", ")");
      text = runtime::in_lower_case(text);
    } else if (ignores_case) {
      keyword = to_.like_ignoring_case;
    }
  }
  return {.sql = value.sql + (is_negated ? " NOT " : " ") + std::string(keyword) + " " + pair_.literal(text),
          .type = Type::boolean,
          .precedence = Term::Precedence::comparison};
}

Term Terms::length(const Term& value, bool counts_bytes) {
  if (value.type == Type::bytes) return {.sql = "length(" + value.sql + ")", .type = Type::integer};
  const bool is_utf8 = !from_.has_checked_types || !is_declared(value, " COLLATE ") ||
                       is_declared(value, " COLLATE utf8") || is_declared(value, " COLLATE ascii");
  const bool is_padded = !from_.has_checked_types && value.collation && value.collation->ignores_padding;
  if (is_declared(value, " COLLATE latin")) counts_bytes = false;  // each character has one
  if (value.type != Type::text || (counts_bytes && (!is_utf8 || is_padded))) return fail();
  if (counts_bytes && to_.octet_length.empty())
    return {.sql = "length(CAST(" + value.sql + " AS BLOB))", .type = Type::integer};
  return {.sql = std::string(counts_bytes ? to_.octet_length : to_.char_length) + "(" + value.sql + ")",
          .type = Type::integer};
}

Term Terms::text_function(const std::string& name, const List& arguments) {
  auto result = arguments.front().wrapped("", "");
  for (const auto& argument : arguments) {
    if (argument.type != Type::text) return fail();
    if (!result.collation) result.collation = argument.collation;
  }
  if (!from_.has_inherited_collations) result.collation.reset();
  result.sql = name + "(" + joined_sql(arguments) + ")";
  return result;
}

Term Terms::call(const DdlCursor& function, List arguments) {
  if (function.is("coalesce ifnull")) {
    auto result = alternatives(arguments);
    result.sql = "coalesce(" + joined_sql(arguments) + ")";
    return result;
  }
  if (function.is("nullif") && arguments.size() == 2) {
    const auto operands = compared(arguments, "=");
    arguments.pop_back();
    auto result = alternatives(arguments);
    const auto& value = arguments.front().sql;
    if (operands.front().sql == value) result.sql = "nullif(" + joined_sql(operands) + ")";
    else result.sql = "CASE WHEN nullif(" + joined_sql(operands) + ") IS NOT NULL THEN " + value + " END";
    return result;
  }
  if (function.is("trim btrim")) return text_function("trim", arguments);
  if (function.is("ltrim rtrim replace")) return text_function(function.peek().keyword, arguments);
  if (arguments.size() != 1) return fail();
  if (function.is("abs")) return as_number(arguments.front()).wrapped("abs(", ")");
  if (function.is("length char_length character_length octet_length"))
    return length(arguments.front(),
                  function.is("octet_length") || (function.is("length") && from_.length_counts_bytes));
  if (!function.is("lower lcase upper ucase")) return fail();
  changes_only_ascii_case_ |= from_.has_ascii_case != to_.has_ascii_case;
  return text_function(function.is("lower lcase") ? "lower" : "upper", arguments);
}

}  // namespace flexi::tables
