// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/column_types.hpp"

#include <algorithm>

#include "connectors/mysql/write/own_types.hpp"
#include "rows/engine.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

constexpr std::size_t kMaxKeyBytes = 3'072, kMaxVarcharBytes = 65'532, kCharacterBytes = 4;
constexpr int kMaxDecimalPrecision = 65, kMaxDecimalScale = 30;

bool is_valid_decimal(int precision, int scale) {
  return precision > 0 && precision <= kMaxDecimalPrecision && scale <= std::min(precision, kMaxDecimalScale);
}

/// @param unit the most bytes of one character
std::string string_type(const char* sized, const char* unlimited, std::size_t length, std::size_t unit,
                        std::size_t key_size) {
  const auto most = (key_size == 0 ? kMaxVarcharBytes : kMaxKeyBytes / key_size) / unit;
  const bool fits = length > 0 && length <= most;
  if (!fits && key_size == 0) return unlimited;
  return sized + ("(" + std::to_string(fits ? length : most) + ")");
}

rows::DataType declared_type(const Column& column) {
  return tables::NearestType::declared({.name = {}, .type = column.type(), .native_type = column.declared}, kEngine)
      .type;
}

}  // namespace

std::string mysql_type(const rows::DataType& type, std::size_t key_size) {
  using enum rows::Kind;
  switch (type.kind) {
    case int8: return "tinyint";
    case int16: return "smallint";
    case int32: return "int";
    case uint8: return "tinyint unsigned";
    case uint16: return "smallint unsigned";
    case uint32: return "int unsigned";
    case uint64: return "bigint unsigned";
    default: break;
  }
  switch (type.family()) {
    case rows::Type::boolean: return "tinyint(1)";
    case rows::Type::integer: return "bigint";
    case rows::Type::decimal:
      if (!is_valid_decimal(type.precision, type.scale)) return "decimal(65,30)";
      return "decimal(" + std::to_string(type.precision) + "," + std::to_string(type.scale) + ")";
    case rows::Type::real: return "double";  // the server prints only six digits of a FLOAT
    case rows::Type::bytes: return string_type("varbinary", "longblob", type.length, 1, key_size);
    case rows::Type::date: return "date";
    case rows::Type::time: return "time(6)";
    case rows::Type::timestamp:
    case rows::Type::timestamptz: return "datetime(6)";  // TIMESTAMP ends in 2038
    case rows::Type::uuid: return "varchar(36)";
    case rows::Type::json:
      if (key_size == 0) return "json";
      break;
    case rows::Type::text:
    case rows::Type::other: break;
  }
  return string_type("varchar", "longtext", type.length, kCharacterBytes, key_size);
}

const rows::DataType& stored_type(const tables::NearestType& nearest) {
  const bool is_normalised = nearest.type.kind == rows::Kind::time || nearest.type.kind == rows::Kind::json;
  return is_normalised && nearest.widest.kind == rows::Kind::text ? nearest.widest : nearest.type;
}

std::optional<tables::NearestType> nearest_type_of(const Column& column, std::size_t key_size) {
  if (!column.comment.starts_with(kCopiedPrefix)) return std::nullopt;
  auto nearest = tables::NearestType::parse(std::string_view(column.comment).substr(kCopiedPrefix.size()));
  if (!nearest) return std::nullopt;
  const auto actual = declared_type(column);
  const auto mapped = declared_type(Column::of("", mysql_type(stored_type(*nearest), key_size)));
  return actual == nearest->type || actual == mapped ? nearest : std::nullopt;
}

std::optional<rows::DataType> limited_type_of(const Column& column, std::size_t key_size) {
  const auto& name = column.data_type;
  const bool is_short_decimal = name == "decimal" && column.length < static_cast<unsigned>(kMaxDecimalPrecision);
  if (!name.ends_with("int") && name != "varchar" && !is_short_decimal) return std::nullopt;
  if (column.family == Family::bytes) return std::nullopt;  // a point
  const auto type = declared_type(column);
  if (mysql_type(type, key_size) == mysql_type(rows::DataType::widest(type.family()), key_size)) return std::nullopt;
  return type;
}

std::size_t key_size_for(const std::string& column, const std::vector<std::string>& key) {
  return std::ranges::count(key, column) > 0 ? key.size() : 0;
}

std::optional<rows::InferredType> inferred_type_of(const Column& column) {
  if (!column.comment.starts_with(kInferredPrefix)) return std::nullopt;
  return rows::InferredType::parse(std::string_view(column.comment).substr(kInferredPrefix.size()));
}

Result<ColumnTypes> ColumnTypes::of(WriteSession& session) {
  ColumnTypes types;
  types.is_mariadb_ = session.connection().is_mariadb();
  const std::string column =
      types.is_mariadb_ && session.connection().server_version() >= 101001 ? "full_collation_name" : "collation_name";
  FLEXI_TRY(const auto rows,
            session.query("SELECT " + column + " FROM information_schema.collation_character_set_applicability"));
  for (const auto& row : rows) types.collations_.insert(row[0]);
  return types;
}

std::string ColumnTypes::own_type(const rows::Column& column, std::string_view engine, bool is_key) const {
  const auto& native = column.native_type;
  if (engine != kEngine || native.empty()) return {};
  const auto type = column_of_type(native);
  const auto& name = type.data_type;
  if (is_key && (name.ends_with("text") || name.ends_with("blob") || name == "json")) return {};
  if (type.family == Family::decimal && !is_mariadb_ &&
      !is_valid_decimal(static_cast<int>(type.length), static_cast<int>(type.scale)))
    return {};
  if (name == "uuid" || name.starts_with("inet")) return is_mariadb_ ? name : "";
  if (name == "geomcollection") return "geometrycollection";
  if (native.contains('?')) return {};  // the catalog's form of an ENUM member outside the BMP
  if (type.family != Family::text || collations_.contains(type.collation)) return native;
  return type.declared + binary_collation();
}

std::string ColumnTypes::sql_type(const rows::DataType& type, std::size_t key_size) const {
  auto sql = mysql_type(type, key_size);
  return sql.starts_with("varchar") || sql == "longtext" ? sql + binary_collation() : sql;
}

std::string ColumnTypes::wide_type(const rows::Column& column, std::string_view engine, std::size_t key_size) const {
  if (auto own = own_type(column, engine, key_size > 0); !own.empty()) return own;
  const auto nearest = tables::NearestType::declared(column, engine);
  const bool is_enforced = nearest.type.kind == rows::Kind::decimal && !rows::engine_named(engine).has_dynamic_types;
  return sql_type(is_enforced ? nearest.type : nearest.widest, key_size);
}

std::string ColumnTypes::native_cast(const std::string& cast) const {
  return !is_mariadb_ && runtime::in_lower_case(cast) == "uuid" ? sql_type({.kind = rows::Kind::uuid}, 0) : cast;
}

std::string table_statement(const Table& table, const std::vector<std::string>& clauses) {
  const bool is_new = table.columns.empty();
  std::string list;
  for (const auto& clause : clauses)
    list.append(list.empty() ? "" : ", ").append(clause, is_new ? clause.find(' ') + 1 : 0);
  if (!is_new) return "ALTER TABLE " + quoted_name(table.name) + " " + list;
  return "CREATE TABLE " + quoted_name(table.name) + " (" + list +
         ") ENGINE = InnoDB ROW_FORMAT = DYNAMIC CHARSET = utf8mb4";
}

}  // namespace flexi::connectors::mysql
