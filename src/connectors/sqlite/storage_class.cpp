// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/storage_class.hpp"

#include <charconv>
#include <cmath>

#include "connectors/sqlite/row_format.hpp"
#include "rows/data_type.hpp"
#include "rows/decimal_text.hpp"
#include "runtime/values/plain_number.hpp"

namespace flexi::connectors::sqlite {

using core::Result;
using rows::Type;

namespace {

Result<Value> stored_number(std::string_view text, const Column& column, bool may_round) {
  if (column.affinity == Affinity::text) return text_value(text);
  constexpr std::size_t kDigitsOfDouble = 15;
  if (const auto plain = runtime::PlainNumber::of(text)) {
    if (plain->scale == 0 && column.affinity != Affinity::real) return integer_value(plain->mantissa());
    if (text.size() <= kDigitsOfDouble) return real_value(plain->to_double());
  }
  std::int64_t integer = 0;
  const auto whole = std::from_chars(text.begin(), text.end(), integer);
  const bool is_integer = whole.ec == std::errc() && whole.ptr == text.end();
  if (is_integer && column.affinity != Affinity::real) return integer_value(integer);

  double real = 0;
  const bool is_in_range = std::from_chars(text.begin(), text.end(), real).ec == std::errc();
  const bool is_short = text.size() <= kDigitsOfDouble && !text.contains('e') && !text.contains('E');
  if (is_in_range && is_short) return real_value(real);
  const bool becomes_integer =
      column.affinity == Affinity::numeric && std::abs(real) >= 0x1p53 && std::abs(real) < 0x1p63;
  const auto stored = becomes_integer ? std::to_string(static_cast<std::int64_t>(real)) : real_text(real);
  if (is_in_range && rows::significant_digits(stored) == rows::significant_digits(text)) return real_value(real);
  if (column.affinity == Affinity::none) return text_value(text);
  if (is_in_range && may_round) return real_value(real);
  return core::conflict("would be rounded in a column of type " + column.declared + ": declare it TEXT" +
                        (is_in_range ? ", or add ?round=yes" : ""));
}

Result<Value> stored_text(std::string_view text, const Column& column, bool may_round) {
  if (column.affinity == Affinity::text || column.affinity == Affinity::none || !rows::looks_numeric(text))
    return text_value(text);
  // A column that is declared STRING or UUID is numeric too, but "1e5" is no number there.
  const bool is_for_numbers = rows::holds_numbers(column.hint);
  if (runtime::is_json_number(text)) {
    FLEXI_TRY(const auto number, stored_number(text, column, may_round));
    const bool keeps_text =
        text == std::to_string(number.integer) || (text == real_text(number.real) && !text.ends_with(".0"));
    if (is_for_numbers || keeps_text) return number;
  }
  return core::conflict("would become a number in a column of type " + column.declared +
                        ": declare it TEXT, or convert the value in a step");
}

}  // namespace

Result<Value> stored_value(const tables::Value& value, const Column& column, bool may_round) {
  using Kind = tables::Value::Kind;
  const auto text = value.text;
  switch (value.kind) {
    case Kind::null: return Value();
    case Kind::bytes: return blob_value(text);
    case Kind::number: return stored_number(text, column, may_round);
    case Kind::boolean: return column.affinity == Affinity::text ? text_value(text) : integer_value(text == "true");
    case Kind::non_finite:
      if (column.affinity == Affinity::text || text == "NaN") return text_value(text);
      return real_value(text.starts_with('-') ? -HUGE_VAL : HUGE_VAL);
    default: return stored_text(text, column, may_round);
  }
}

}  // namespace flexi::connectors::sqlite
