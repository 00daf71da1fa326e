// SPDX-License-Identifier: Apache-2.0
// The functions that the rewriter inserts. The last argument of each is the text of its operand.

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "expressions/comparison.hpp"
#include "expressions/expression.hpp"
#include "expressions/functions.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::expressions {

namespace {

using core::Result;
using Kind = Value::Kind;

core::Error operand_error(const Call& call, const std::string& problem) {
  return core::invalid_argument(std::string(call.arguments.back().text) + problem);
}

Result<Value> named(const Call& call, Result<Value> result) {
  if (!result) return operand_error(call, ": " + result.error().message);
  return result;
}

/// `payload ->> 'total'` has lost that it is a cell, which `$.total` would read as a number.
std::string remedy_for_text(const Call& call) {
  const auto tokens = tokenize(call.arguments.back().text);
  for (std::size_t i = 0; tokens && call.document.entry().is_csv_row && i < tokens.value().size(); ++i)
    if (const auto extraction = payload_extraction_at(tokens.value(), i)) return "write " + extraction->path.text;
  return "convert text with number()";
}

Result<Value> require_number(const Call& call) {
  auto value = call.arguments[0];
  if (value.is_container()) value = without_type_wrapper(value, call.arena());
  if (value.cell != Value::Cell::no) {
    FLEXI_TRY(value, named(call, to_number(value, call.document)));
  }
  if (value.kind == Kind::string || value.is_container())
    return operand_error(call, fmt::format(" is {}, not a number ({})", describe(value), remedy_for_text(call)));
  if (value.text.size() > std::numeric_limits<std::int64_t>::digits10 &&
      value.text.find_first_of(".eE") == value.text.npos && !value.to_integer())
    return operand_error(call,
                         " is " + describe(value) + ", which exceeds 64 bits (compare it as text, with string())");
  return value;
}

/// A number that SQLite compares with constants of at most 15 digits. If it would round to the same double as such a
/// constant although it differs from it, the next double takes its place.
Result<Value> require_comparand(const Call& call) {
  constexpr std::size_t kExactDigits = std::numeric_limits<double>::digits10;
  FLEXI_TRY(const auto value, require_number(call));
  const auto is_exponent = [](char c) { return c == 'e' || c == 'E'; };
  if (value.kind != Kind::number ||
      (value.text.size() <= kExactDigits && std::ranges::none_of(value.text, is_exponent)))
    return value;
  const double rounded = value.to_double();
  if (value.to_integer() || !std::isfinite(rounded)) return value;
  FLEXI_TRY(const auto shortest, Value::real(rounded, call.arena()));
  if (shortest.text == value.text || Decimal::of(shortest.text).digits.size() > kExactDigits) return value;
  const int sign = compare_numbers(value.text, shortest.text);
  return sign == 0 ? value : Value::real(std::nextafter(rounded, sign * HUGE_VAL), call.arena());
}

/// printf() would print null as 0.
Result<Value> require_present_number(const Call& call) {
  FLEXI_TRY(const auto value, require_number(call));
  if (value.is_null()) return operand_error(call, " is missing or null (give it a default with coalesce())");
  return value;
}

Result<Value> require_text(const Call& call) {
  if (call.arguments[0].kind == Kind::string) return call.arguments[0];
  const auto value = without_type_wrapper(call.arguments[0], call.arena());
  if (value.kind == Kind::string) return value;
  return operand_error(call, " is " + describe(value) +
                                 ", but is compared with text (convert it with string(), or remove the quotes)");
}

bool is_missing_cell(const Value& value, const Document& document) {
  if (value.cell == Value::Cell::no) return false;
  if (document.entry().cell_format.empty()) return runtime::trimmed(value.text).empty();
  return is_null_cell(value, document.cell_options(value));
}

Result<Value> without_empty_cell(const Call& call) {
  return is_missing_cell(call.arguments[0], call.document) ? Value() : call.arguments[0];
}

/// Text that a collation compares with times. The collation cannot tell that it is a cell.
Result<Value> require_time(const Call& call) {
  FLEXI_TRY(const auto value, require_text(call));
  if (value.cell == Value::Cell::no || TimeValue::read(value.text)) return value;
  if (is_missing_cell(value, call.document)) return Value();
  const auto time = expected_time_of(value, call.document);
  return time && time->kind == TimeValue::Kind::instant ? call.string(time->text()) : value;
}

Result<Value> require_truth(const Call& call) {
  const auto& value = call.arguments[0];
  if (value.cell != Value::Cell::no) return named(call, to_boolean(value, call.document));
  if (value.kind == Kind::boolean || value.kind == Kind::number) return value;
  return operand_error(call,
                       " is " + describe(value) + ", not true or false (use bool(), a comparison, or IS NOT NULL)");
}

Result<Value> refuse_nul(const Call& call) {
  if (call.text(0).find('\0') == std::string_view::npos) return call.arguments[0];
  return operand_error(
      call, " has a NUL character, where SQLite would stop reading (remove it with regexp_replace(…, '\\x00', ''))");
}

Result<Value> text_without_nul(const Call& call) {
  FLEXI_TRY(refuse_nul(call));
  return Value::string(call.text(0));
}

/// The result of `->` is JSON, so it arrives with its type and spelling, which `->>` would lose.
Result<Value> keep_extracted(const Call& call) { return call.arguments[0]; }

Result<Value> require_scalar(const Call& call) {
  const auto& value = call.arguments[0];
  if (!value.is_container()) return text_without_nul(call);
  return operand_error(call, " is " + describe(value) + " (count elements with json_array_length())");
}

enum class Division { quotient, remainder };

template <Division wanted>
Result<Value> divide(const Call& call) {
  FLEXI_TRY(const auto left, to_number(call.arguments[0], call.document));
  FLEXI_TRY(const auto right, to_number(call.arguments[1], call.document));
  if (right.to_double() == 0) return operand_error(call, " divides by zero (for null instead, divide by nullif(…, 0))");
  const auto dividend = left.to_integer(), divisor = right.to_integer();
  const bool are_integers = dividend && divisor && *dividend != std::numeric_limits<std::int64_t>::min();
  if (wanted == Division::remainder)
    return are_integers ? Value::integer(*dividend % *divisor, call.arena())
                        : Value::real(std::fmod(left.to_double(), right.to_double()), call.arena());
  const double quotient = left.to_double() / right.to_double();
  if (!are_integers) return Value::real(quotient, call.arena());
  const auto whole = *dividend / *divisor;
  if (*dividend % *divisor == 0) return Value::integer(whole, call.arena());
  // Rounding must not reach another integer, or floor() of a time in nanoseconds would give the next second.
  const double least = std::abs(static_cast<double>(whole));
  return Value::real(std::copysign(std::clamp(std::abs(quotient), least, std::nextafter(least + 1, least)), quotient),
                     call.arena());
}

enum class Comparison { equality, order, extremum };

/// Compares the first argument with another one.
/// @return negative, zero or positive; none if either is null
Result<std::optional<int>> compare(const Call& call, std::size_t other, Comparison comparison) {
  auto left = call.arguments[0], right = call.arguments[other];
  for (auto* value : {&left, &right})
    if (value->is_container()) *value = without_type_wrapper(*value, call.arena());
  const auto is_numeric = [](const Value& value) { return value.kind == Kind::number || value.kind == Kind::boolean; };
  const auto is_numeric_cell = [&call](const Value& value) {
    return value.cell != Value::Cell::no && to_number(value, call.document);
  };
  if (left.is_null() || right.is_null()) return std::nullopt;
  if (is_numeric(left) || is_numeric(right) ||
      (comparison != Comparison::equality && is_numeric_cell(left) && is_numeric_cell(right)))
    for (auto* value : {&left, &right}) {
      if (!is_numeric(*value) && value->cell == Value::Cell::no) continue;
      FLEXI_TRY(*value, named(call, to_number(*value, call.document)));
      if (value->is_null()) return std::nullopt;
    }
  if (left.kind != right.kind)
    return operand_error(call,
                         " compares " + describe(left) + " with " + describe(right) + " (use number() or string())");
  if (left.kind == Kind::number) return std::optional(compare_numbers(left.text, right.text));
  if (left.kind == Kind::string) {
    const auto lacks_time = [&call](const Value& cell, const Value& time) {
      return is_missing_cell(cell, call.document) && time_of(time, call.document);
    };
    if (comparison != Comparison::extremum && (lacks_time(left, right) || lacks_time(right, left))) return std::nullopt;
    if (is_unread_date(left, right, call.document) || is_unread_date(right, left, call.document))
      return operand_error(call, " compares " + describe(left) + " with " + describe(right) +
                                     ", but only one is read as a time (write a date as 2026-04-03; for a field, add "
                                     "?dates=dmy or ?dates=mdy to a CSV source, or use parse_time())");
    return std::optional(compare_texts(left, right, call.document));
  }
  FLEXI_TRY(const auto left_text, text_of(left, call.arena()));
  FLEXI_TRY(const auto right_text, text_of(right, call.arena()));
  return std::optional(left_text.compare(right_text));
}

template <Comparison comparison>
Result<Value> sign_of(const Call& call) {
  FLEXI_TRY(const auto sign, compare(call, 1, comparison));
  return sign ? Value::integer(*sign, call.arena()) : Value();
}

template <class Precedes>
Result<Value> choose(const Call& call) {
  FLEXI_TRY(const auto sign, compare(call, 1, Comparison::extremum));
  return sign ? call.arguments[Precedes()(0, *sign) ? 1 : 0] : Value();
}

/// Values that cannot be compared differ, so that nullif() can remove a marker of another type.
Result<Value> null_if_equal(const Call& call) {
  const auto sign = compare(call, 1, Comparison::equality);
  return sign && sign.value() == 0 ? Value() : call.arguments[0];
}

Result<Value> is_distinct(const Call& call) {
  FLEXI_TRY(const auto sign, compare(call, 1, Comparison::equality));
  return Value::boolean(sign ? *sign != 0 : !(call.arguments[0].is_null() && call.arguments[1].is_null()));
}

Result<Value> is_outside(const Call& call) {
  FLEXI_TRY(const auto low, compare(call, 1, Comparison::order));
  FLEXI_TRY(const auto high, compare(call, 2, Comparison::order));
  if (low.value_or(0) < 0 || high.value_or(0) > 0) return Value::boolean(true);
  return low && high ? Value::boolean(false) : Value();
}

/// SQLite takes any number for a Julian day, so the year 2026 would be a day in 4708 BC.
Result<Value> refuse_ancient_day(const Call& call) {
  constexpr double kJulianDayOfYearOne = 1'721'425.5;
  const auto& value = call.arguments[0];
  const bool is_number = !value.text.empty() && value.text.find_first_not_of(" .0123456789") == value.text.npos;
  if (value.kind != Kind::boolean &&
      !(is_number && Value::number(runtime::trimmed(value.text)).to_double() < kJulianDayOfYearOne))
    return value;
  return operand_error(call, " is " + describe(value) + ", not a time (convert it with parse_time() or from_epoch())");
}

/// SQLite accepts 31 days in every month.
bool is_impossible_date(std::string_view text) {
  constexpr std::string_view kForm = "0000-00-00";
  const auto day = text.substr(0, kForm.size());
  const auto fits = [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
  return std::ranges::equal(day, kForm, fits) && !runtime::DateTime::parse_extended(day);
}

/// Source: https://sqlite.org/lang_datefunc.html section 2
bool has_sqlite_spelling(std::string_view text, const TimeValue& time) {
  constexpr std::size_t kLastDayDigit = 9, kOffsetLength = 6;
  if (text.size() <= kLastDayDigit || text[4] != '-' || text[7] != '-' || text[kLastDayDigit] > '9' ||
      text[kLastDayDigit] < '0' || text.find_first_not_of("0123456789-:.TZz +") != text.npos)
    return false;
  const auto offset = text.substr(text.size() - kOffsetLength);
  return !time.has_offset || (text.back() | 0x20) == 'z' ||
         ((offset[0] == '+' || offset[0] == '-') && offset[3] == ':');
}

/// Rewrites the times that comparisons accept but SQLite's date functions do not, such as those that end in +00.
Value readable_time(const Call& call) {
  const auto value = without_type_wrapper(call.arguments[0], call.arena());
  const auto time = value.kind == Kind::string ? time_of(value, call.document) : std::nullopt;
  if (!time || time->kind != TimeValue::Kind::instant || has_sqlite_spelling(value.text, *time)) return value;
  return call.string(time->text());
}

Result<Value> note_date_input(const Call& call) {
  FLEXI_TRY(refuse_nul(call));
  if (is_impossible_date(call.text(0)))
    return operand_error(call, " is " + describe(call.arguments[0]) + ", but the calendar has no such day");
  call.date_input = call.arguments[0];
  call.date_input.text = call.arena().keep(call.date_input.text);
  return readable_time(call);
}

/// SQLite's date functions return NULL for what they cannot read.
Result<Value> require_date(const Call& call) {
  const auto input = std::exchange(call.date_input, {});
  if (!call.arguments[0].is_null() || input.is_null() || (input.cell != Value::Cell::no && input.text.empty()))
    return call.arguments[0];
  const bool has_format = call.text(1).starts_with("strftime");
  const bool is_readable = input.text == "now" || (input.kind == Kind::string && time_of(input, call.document));
  if (is_readable && !has_format && call.text(1).find(',') != std::string_view::npos)
    return operand_error(call, " has a modifier that it cannot apply (write it like '-1 hour' or 'start of day')");
  const auto* other_cause = has_format ? ", or does not know this format (use format_time())" : "";
  return operand_error(call, " cannot read " + describe(input) +
                                 " (convert it with timestamp(), parse_time() or from_epoch())" + other_cause);
}

constexpr auto kValues = Function::Arguments::values, kNullable = Function::Arguments::nullable;
constexpr Function kChecks[] = {
    {"_number(value, name)", require_number, kValues},
    {"_comparand(value, name)", require_comparand, kValues},
    {"_present(value, name)", without_empty_cell, kValues},
    {"_time(value, name)", require_time, kValues},
    {"_format_number(value, name)", require_present_number, kNullable},
    {"_text(value, name)", require_text, kValues},
    {"_truth(value, name)", require_truth, kValues},
    {"_scalar(value, name)", require_scalar, kValues},
    {"_without_nul(value, name)", text_without_nul},
    {"_quotable(value, name)", refuse_nul},
    {"_extracted(value, name)", keep_extracted, kValues},
    {"_extracted_text(value, name)", keep_extracted},
    {"_without_unit(value, name)", refuse_ancient_day, kValues},
    {"_divide(left, right, name)", divide<Division::quotient>, kValues},
    {"_remainder(left, right, name)", divide<Division::remainder>, kValues},
    {"_min(left, right, name)", choose<std::less<>>, kValues},
    {"_max(left, right, name)", choose<std::greater<>>, kValues},
    {"_order(left, right, name)", sign_of<Comparison::order>, kValues},
    {"_difference(left, right, name)", sign_of<Comparison::equality>, kValues},
    {"_nullif(left, right)", null_if_equal, kNullable},
    {"_distinct(left, right, name)", is_distinct, kNullable},
    {"_outside(value, low, high, name)", is_outside, kNullable},
    {"_date_input(value, name)", note_date_input, kNullable},
    {"_date_result(value, name)", require_date, kNullable},
};

}  // namespace

constinit const FunctionGroup kOperandChecks{"", kChecks};

}  // namespace flexi::expressions
