// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/copied_types.hpp"

#include <algorithm>

#include "formats/parquet/column_type.hpp"
#include "formats/parquet/numbers.hpp"
#include "rows/engine.hpp"

namespace flexi::connectors::duckdb {

using formats::parquet::kMaxDecimalDigits;
using rows::DataType;
using rows::Kind;
using rows::Type;

namespace {

constexpr std::string_view kCopiedTypePrefix = "copied:";

DataType widest_decimal(int scale) { return {.kind = Kind::decimal, .precision = kMaxDecimalDigits, .scale = scale}; }

bool has_storable_decimals(const DataType& type) {
  return type.precision <= kMaxDecimalDigits && std::ranges::all_of(type.children, has_storable_decimals);
}

/// For types of which neither holds the other's values.
DataType type_for_both(const DataType& own, const DataType& wanted) {
  const auto from = own.family(), to = wanted.family();
  if (rows::holds_numbers(from) && to == Type::boolean) return own;
  if (rows::holds_numbers(from) && rows::holds_numbers(to)) return {.kind = Kind::float64};
  if (own.kind == Kind::timestamp && wanted.kind == Kind::timestamptz) return wanted;
  if (rows::holds_dates(from) && rows::holds_dates(to)) return from == Type::date ? wanted : own;
  if (from == Type::json || from == Type::bytes) return own;
  return {.kind = Kind::text};
}

}  // namespace

DataType created_type(const rows::Column& column, std::string_view engine) {
  if (const auto type = rows::storable_type(column, engine)) return *type;
  if (column.is_array) return {.kind = Kind::json};
  return column.type == Type::decimal ? widest_decimal(kOpenScales[0]) : DataType();
}

bool is_open_decimal(const rows::Column& column, std::string_view engine) {
  if (column.type != Type::decimal || column.is_array) return false;
  return rows::engine_named(engine).has_dynamic_types || !rows::storable_type(column, engine);
}

DataType widened_type(const DataType& own, const DataType& wanted) {
  const auto covering = rows::covering_type(own, wanted);
  if (!covering) return type_for_both(own, wanted);
  if (!own.children.empty()) return covering->kind == own.kind && has_storable_decimals(*covering) ? *covering : own;
  return has_storable_decimals(*covering) ? *covering : widest_decimal(covering->scale);
}

std::optional<DataType> decimal_for_value(const DataType& own, std::string_view number) {
  if (own.kind != Kind::decimal) return std::nullopt;
  const auto value = formats::parquet::Number::of(number);
  if (value.scaled(kMaxDecimalDigits, own.scale)) return widest_decimal(own.scale);
  for (const int scale : kOpenScales)
    if (scale > own.scale && value.scaled(kMaxDecimalDigits, scale)) return widest_decimal(scale);
  return std::nullopt;
}

std::string copied_type_text(const DataType& type) { return std::string(kCopiedTypePrefix) + type.str(); }

std::optional<DataType> parse_copied_type(std::string_view text) {
  if (!text.starts_with(kCopiedTypePrefix)) return std::nullopt;
  return DataType::parse(text.substr(kCopiedTypePrefix.size()));
}

core::Result<void> DeclaredTypes::widen_for_column(std::string& type, const std::string&, const rows::Schema& source,
                                                   const rows::Column& declared) {
  const auto wanted = created_type(declared, source.engine);
  if (type.empty()) type = copied_type_text(wanted);
  else if (const auto own = parse_copied_type(type)) type = copied_type_text(widened_type(*own, wanted));
  return core::ok();
}

Type DeclaredTypes::family_of(const std::string& type) const {
  const auto parsed = parse_copied_type(type);
  return parsed ? parsed->family() : Type::other;
}

}  // namespace flexi::connectors::duckdb
