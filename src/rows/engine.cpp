// SPDX-License-Identifier: Apache-2.0
#include "rows/engine.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/config/typed_values.hpp"

namespace flexi::rows {

namespace {

constexpr NativeType kPostgresTypes[] = {
    {"smallint", Kind::int16},  {"integer", Kind::int32},          {"oid", Kind::uint32},     {"real", Kind::float32},
    {"numeric", Kind::decimal}, {"character varying", Kind::text}, {"character", Kind::text},
};

constexpr NativeType kMysqlTypes[] = {
    {"tinyint", Kind::int8, Kind::uint8},
    {"smallint", Kind::int16, Kind::uint16},
    {"mediumint", Kind::int32},
    {"int", Kind::int32, Kind::uint32},
    {"bigint", Kind::int64, Kind::uint64},
    {"year", Kind::int16},
    {"bit", Kind::uint64},
    {"float", Kind::float32},
    {"decimal", Kind::decimal},
    {"varchar", Kind::text},
    {"char", Kind::text},
    {"varbinary", Kind::bytes},
    {"binary", Kind::bytes},
};

/// All its integers and floats have 64 bits, whatever their names.
constexpr NativeType kSqliteTypes[] = {
    {"decimal", Kind::decimal},
    {"numeric", Kind::decimal},
    {"varchar", Kind::text},
    {"nvarchar", Kind::text},
    {"varchar2", Kind::text},
    {"nvarchar2", Kind::text},
    {"char", Kind::text},
    {"nchar", Kind::text},
    {"character", Kind::text},
    {"character varying", Kind::text},
    {"varying character", Kind::text},
    {"native character", Kind::text},
};

constexpr Engine kEngines[] = {
    {.name = "postgresql", .types = kPostgresTypes, .padded_type = "character("},
    {.name = "mysql", .types = kMysqlTypes, .may_rewrite_json = true, .padded_type = "char(", .text_type = "longtext"},
    {.name = "sqlite", .types = kSqliteTypes, .has_dynamic_types = true, .has_polled_changes = true},
    {.name = "mongodb", .uses_data_types = true, .has_documents = true},
    {.name = "avro", .uses_data_types = true, .is_format = true, .has_avro_schema = true},
    {.name = "parquet", .uses_data_types = true, .is_format = true},
};

/// Of the column's elements, if it is an array.
/// @param native such as "int(10) unsigned" or "numeric(12,2)[]"
std::optional<DataType> listed_type(const Engine& engine, std::string native) {
  native = runtime::in_lower_case(native.substr(0, native.find('[')));
  const auto open = native.find('('), close = native.find(')');
  const auto name = runtime::trimmed(std::string_view(native).substr(0, std::min(open, native.find(" unsigned"))));
  const auto listed = std::ranges::find(engine.types, name, &NativeType::name);
  if (listed == engine.types.end()) return std::nullopt;

  const bool is_unsigned = native.contains(" unsigned");
  const DataType type{.kind = is_unsigned ? listed->unsigned_kind.value_or(listed->kind) : listed->kind};
  if (open == native.npos || close == native.npos || close < open) return type;
  return DataType::parse(type.str() + native.substr(open, close - open + 1)).value_or(type);
}

}  // namespace

const Engine& engine_named(std::string_view name) {
  static constexpr Engine kOther{.uses_data_types = true};
  const auto* engine = std::ranges::find(kEngines, name, &Engine::name);
  return engine == std::end(kEngines) ? kOther : *engine;
}

std::optional<DataType> type_of(const Column& column, std::string_view engine_name) {
  const auto& engine = engine_named(engine_name);
  auto type = engine.uses_data_types ? DataType::parse(column.native_type) : listed_type(engine, column.native_type);
  if (type && engine.uses_data_types && (!column.is_array || type->kind == Kind::list)) return type;
  if (column.type == Type::other) return std::nullopt;
  if (!type || type->family() != column.type) type = DataType::widest(column.type);
  if (!column.is_array) return type;
  return DataType{.kind = Kind::list, .children = {std::move(*type)}};
}

bool may_hold_json_text(const Column& column, const Engine& engine) {
  if (engine.has_documents || column.type == Type::json) return false;
  return column.type == Type::text || engine.has_dynamic_types;
}

}  // namespace flexi::rows
