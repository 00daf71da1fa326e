// SPDX-License-Identifier: Apache-2.0
#include "tables/write/value_limit.hpp"

#include <algorithm>

#include "rows/engine.hpp"
#include "rows/value_patterns.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/plain_number.hpp"
#include "tables/structure/value_range.hpp"

namespace flexi::tables {

namespace {

bool is_missing_day(std::string_view text) {
  constexpr std::string_view kDay = "0000-00-00";
  if (text.size() < kDay.size() || rows::is_time_like(text.substr(0, kDay.size()), kDay)) return false;
  return std::ranges::equal(text.substr(0, kDay.size()), kDay, [](char c, char like) {
    return like == '-' ? c == '-' : c >= '0' && c <= '9';
  });
}

/// NUL and half of a surrogate pair are no characters of a database.
bool has_invalid_escape(std::string_view json) {
  const auto is_surrogate = [json](std::size_t at, std::string_view digits) {
    const auto escape = json.substr(std::min(at, json.size()), 4);
    return escape.size() == 4 && (escape.starts_with("\\ud") || escape.starts_with("\\uD")) &&
           digits.find(escape[3]) != digits.npos;
  };
  constexpr std::size_t kEscapeBytes = 6;
  constexpr std::string_view kHigh = "89abAB", kLow = "cdefCDEF";
  for (auto at = json.find('\\'); at != json.npos; at = json.find('\\', at + 2)) {
    if (json.substr(at).starts_with("\\u0000") || is_surrogate(at, kLow)) return true;
    if (!is_surrogate(at, kHigh)) continue;
    at += kEscapeBytes;
    if (!is_surrogate(at, kLow)) return true;
  }
  return false;
}

/// Binary JSON stores a number with all the digits that its exponent stands for.
bool has_huge_number(std::string_view json) {
  constexpr std::size_t kMaxBytes = 1'000, kMaxExponentDigits = 3;
  std::size_t at = 0;
  for (auto number = runtime::next_json_number(json, at); !number.empty();
       number = runtime::next_json_number(json, at)) {
    if (number.size() > kMaxBytes) return true;
    const bool has_exponent = number.find_first_of("eE") != number.npos;
    if (has_exponent && number.size() - number.find_last_of("eE+-") - 1 > kMaxExponentDigits) return true;
  }
  return false;
}

bool fits_binary_json(const runtime::JsonMember& field) {
  const auto text = field.text;
  if (field.kind == runtime::JsonMember::Kind::string && !runtime::is_json(text)) return !text.contains('\0');
  return !has_invalid_escape(text) && !has_huge_number(text) && !runtime::has_repeated_name(text);
}

}  // namespace

ValueLimit::ValueLimit(const TableStore::Traits& store, const Schema& source, const Column& declared,
                       const TargetColumn* existing, bool may_round) {
  if (source.engine == store.engine) return;
  const auto& limits = store.limits;
  const auto family = declared.is_array ? Type::json : declared.type;
  const auto stored = existing ? existing->rules.type : family;
  if (declared.is_array) {
    const bool is_list = !existing || (stored == Type::json && existing->base_type != "json");
    if (is_list && !limits.has_irregular_arrays && source.engine == "postgresql" && declared.type != Type::other)
      form_ = Form::regular_array;
    has_documents_ = declared.type == Type::json;
  } else if (rows::holds_dates(family) && rows::holds_dates(stored)) {
    if (!limits.has_zero_dates && source.engine == "mysql") form_ = Form::existing_day;
    if (!limits.has_distant_dates && !rows::engine_named(source.engine).has_dynamic_types) form_ = Form::near_day;
  } else if (family == Type::real && stored == family && !limits.has_non_finite_floats) {
    form_ = Form::finite;
  } else if (family == Type::decimal && stored == family && !limits.has_non_finite_decimals) {
    form_ = Form::finite;
    if (!may_round) limit_digits(store, source, declared, existing);
  }
}

ValueLimit ValueLimit::binary_json() {
  ValueLimit limit;
  limit.form_ = Form::binary_json;
  return limit;
}

void ValueLimit::limit_digits(const TableStore::Traits& store, const Schema& source, const Column& declared,
                              const TargetColumn* existing) {
  const auto& limits = store.limits;
  const auto type = rows::type_of(declared, source.engine).value_or(rows::DataType());
  const bool has_size =
      type.precision > 0 && type.precision <= limits.decimal_digits && type.scale <= limits.decimal_scale;
  if (has_size && !rows::engine_named(source.engine).has_dynamic_types) return;
  digits_ = limits.decimal_digits;
  scales_ = limits.open_scales;
  if (const auto stored = existing ? rows::DataType::parse(existing->declared_type) : std::nullopt)
    existing_scale_ = stored->scale;
}

bool ValueLimit::examine(const runtime::JsonMember& field) const {
  using Kind = runtime::JsonMember::Kind;
  if (field.kind == Kind::null) return true;
  const auto text = field.text;
  switch (form_) {
    case Form::existing_day: return !is_missing_day(text);
    case Form::near_day: return !is_distant_date(text);
    case Form::finite:
      if (field.kind == Kind::string) return text != "NaN" && text != "Infinity" && text != "-Infinity";
      return digits_ == 0 || has_room_for(text);
    case Form::regular_array: return field.kind != Kind::string && (has_documents_ || !text.starts_with("[["));
    case Form::binary_json: return fits_binary_json(field);
    case Form::all: break;
  }
  return true;
}

bool ValueLimit::has_room_for(std::string_view number) const {
  if (runtime::PlainNumber::of(number) || !runtime::is_json_number(number)) return true;
  const auto fits_scale = [&](int scale) {
    return ValueRange({.kind = rows::Kind::decimal, .precision = digits_, .scale = scale}).contains(number);
  };
  return std::ranges::any_of(scales_, fits_scale) || (existing_scale_ >= 0 && fits_scale(existing_scale_));
}

}  // namespace flexi::tables
