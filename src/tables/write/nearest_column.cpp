// SPDX-License-Identifier: Apache-2.0
#include "tables/write/nearest_column.hpp"

#include <charconv>
#include <cstdint>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::tables {

namespace {

/// A word is refused by every numeric column, so it must not widen one.
bool is_word_among_numbers(const rows::DataType& widest, std::string_view text) {
  if (!rows::holds_numbers(widest.family())) return false;
  return text.find_first_of("0123456789") == text.npos && runtime::in_lower_case(text).find("inf") == text.npos;
}

/// A data frame's integers become doubles whenever one of them is missing. An unlimited decimal holds both.
bool is_double_among_exact(const NearestType& stored, const NearestType& wanted) {
  const auto family = stored.type.family();
  return wanted.type.family() == Type::real && (family == Type::integer || family == Type::decimal);
}

bool is_integer_among_doubles(const NearestType& stored, const NearestType& wanted) {
  return stored.type.kind == rows::Kind::float64 && rows::is_integer(wanted.type.kind);
}

/// Doubles have gaps beyond 2^53.
bool is_exact_as_double(const runtime::JsonMember& integer) {
  constexpr std::int64_t kLimit = std::int64_t{1} << 53;
  if (integer.kind == runtime::JsonMember::Kind::null) return true;
  std::int64_t value = 0;
  const auto parsed = std::from_chars(integer.text.data(), integer.text.data() + integer.text.size(), value);
  return parsed.ec == std::errc() && value >= -kLimit && value <= kLimit;
}

}  // namespace

bool holds_as_double(const NearestType& stored, const NearestType& wanted, const runtime::JsonMember& field) {
  return is_integer_among_doubles(stored, wanted) && is_exact_as_double(field);
}

core::Result<void> NearestColumn::follow(const Schema& source, const Column& declared) {
  const auto wanted = source.engine == engine_ ? NearestType::declared(declared, source.engine)
                                               : NearestType::of(source, Structure(), declared);
  is_declared_ = true;
  is_enforced_ = enforces_type(source, declared, wanted.type);
  auto& nearest = change_.nearest;
  const auto before = nearest;
  if (!nearest) {
    nearest = wanted;
  } else if (is_integer_among_doubles(*nearest, wanted)) {
    is_double_for_integers_ = true;
  } else if (is_double_among_exact(*nearest, wanted)) {
    nearest = {.type = rows::DataType::widest(Type::decimal), .widest = rows::DataType::widest(Type::decimal)};
  } else if (!nearest->cover(wanted)) {
    if (copied_types_) return copied_types_->type_conflict(change_.wanted.name, nearest->type, wanted.type);
    is_enforced_ = false;
  }
  if (nearest == before) return core::ok();
  const auto name = change_.wanted.name;
  change_.wanted = declared;
  change_.wanted.name = name;
  change_.engine = source.engine;
  change_.inferred.reset();
  return core::ok();
}

core::Result<void> NearestColumn::admit(const runtime::JsonMember& field, const rows::InferredValue& value) {
  if (is_double_for_integers_ && copied_types_ && !is_exact_as_double(field))
    return core::invalid_argument(runtime::cell_problem(
        change_.wanted.name, field.text, "would be rounded in a column of doubles: change it to a decimal"));
  auto& nearest = *change_.nearest;
  const auto family = value.type.type;
  if (is_enforced_ || family == Type::other || is_word_among_numbers(nearest.widest, field.text)) return core::ok();
  auto read = field;
  if (value.type.is_rewritten && nearest.widest.family() != Type::text) read.text = value.rewritten;
  if (!range().contains_field(read)) nearest.make_room(read.text);
  if (!follows_values()) return core::ok();

  const auto checked = copied_types_ ? copied_types_->check_value(nearest.type, family) : core::ok();
  if (!checked)
    return core::invalid_argument(runtime::cell_problem(change_.wanted.name, field.text, checked.error().message));
  const auto covering = rows::covering_type(nearest.widest, rows::DataType::widest(family));
  if (covering && covering != nearest.widest) nearest = {.type = *covering, .widest = *covering};
  return core::ok();
}

ValueRange NearestColumn::range() const {
  if (is_double_for_integers_) return ValueRange({.kind = rows::Kind::decimal, .precision = 15});
  return !is_enforced_ && change_.nearest->is_narrow() ? ValueRange(change_.nearest->type) : ValueRange();
}

bool NearestColumn::follows_values() const {
  const auto family = change_.nearest->widest.family();
  return !is_declared_ &&
         (family == Type::integer || family == Type::date || family == Type::timestamp || family == Type::time);
}

}  // namespace flexi::tables
