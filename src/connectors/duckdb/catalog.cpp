// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/catalog.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "connectors/duckdb/copied_types.hpp"
#include "formats/parquet/vector_reader.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::duckdb {

using core::Result;
using rows::DataType;
using rows::Kind;

namespace {

constexpr std::string_view kCommentPrefix = "flexiconnect: ";

constexpr std::pair<Kind, const char*> kSqlTypes[] = {
    {Kind::boolean, "BOOLEAN"},
    {Kind::int8, "TINYINT"},
    {Kind::int16, "SMALLINT"},
    {Kind::int32, "INTEGER"},
    {Kind::int64, "BIGINT"},
    {Kind::uint8, "UTINYINT"},
    {Kind::uint16, "USMALLINT"},
    {Kind::uint32, "UINTEGER"},
    {Kind::uint64, "UBIGINT"},
    {Kind::float32, "FLOAT"},
    {Kind::float64, "DOUBLE"},
    {Kind::decimal, "DECIMAL"},
    {Kind::text, "VARCHAR"},
    {Kind::bytes, "BLOB"},
    {Kind::uuid, "UUID"},
    {Kind::json, "JSON"},
    {Kind::date, "DATE"},
    {Kind::time, "TIME"},
    {Kind::time_ns, "TIME_NS"},
    {Kind::timestamp, "TIMESTAMP"},
    {Kind::timestamp_ns, "TIMESTAMP_NS"},
    {Kind::timestamptz, "TIMESTAMP WITH TIME ZONE"},
    {Kind::timestamptz_ns, "TIMESTAMPTZ_NS"},
    {Kind::list, "[]"},
    {Kind::structure, "STRUCT"},
    {Kind::map, "MAP"}};

const auto* sql_row_of(Kind kind) { return std::ranges::find(kSqlTypes, kind, &std::pair<Kind, const char*>::first); }

bool is_exchangeable(const DataType& type) {
  return sql_row_of(type.kind) != std::end(kSqlTypes) && std::ranges::all_of(type.children, is_exchangeable);
}

DataType cast_type_of(const std::string& declared) {
  if (declared.ends_with("HUGEINT")) return {.kind = Kind::decimal, .precision = parquet::kMaxDecimalDigits};
  if (declared == "TIMESTAMP_S" || declared == "TIMESTAMP_MS") return {.kind = Kind::timestamp};
  const bool is_nested =
      declared.ends_with(']') || declared.starts_with("STRUCT") || declared.starts_with("MAP") || declared == "VARIANT";
  return {.kind = is_nested ? Kind::json : Kind::text};
}

std::optional<tables::InferredColumn> inferred_of(const Column& column) {
  if (!column.comment.starts_with(kCommentPrefix)) return std::nullopt;
  std::istringstream text(column.comment.substr(kCommentPrefix.size()));
  std::string name;
  tables::InferredColumn inferred;
  std::getline(text, name, ';') >> inferred.whole_digits >> inferred.scale >> inferred.has_long_numbers;
  inferred.type = rows::InferredType::parse(name).value_or(rows::InferredType());
  if (inferred_comment(inferred, column.declared) != column.comment) return std::nullopt;
  return inferred;
}

Result<std::vector<std::string>> first_values(Session& session, const std::string& select) {
  FLEXI_TRY(const auto rows, session.query(select + " ORDER BY 1"));
  std::vector<std::string> values;
  for (const auto& row : rows) values.push_back(row[0]);
  return values;
}

}  // namespace

std::string sql_type(const DataType& type) {
  const std::string name = sql_row_of(type.kind)->second;
  const auto field = [](const DataType& child) { return quoted_name(child.name) + " " + sql_type(child); };
  switch (type.kind) {
    case Kind::decimal: return name + "(" + std::to_string(type.precision) + "," + std::to_string(type.scale) + ")";
    case Kind::list: return sql_type(type.children.front()) + name;
    case Kind::map: return name + "(" + runtime::joined(type.children, sql_type) + ")";
    case Kind::structure: return name + "(" + runtime::joined(type.children, field) + ")";
    default: return name;
  }
}

std::string inferred_comment(const tables::InferredColumn& inferred, const std::string& declared) {
  std::ostringstream text;
  text << kCommentPrefix << inferred.type.str() << "; " << inferred.whole_digits << ' ' << inferred.scale << ' '
       << inferred.has_long_numbers << "; " << declared;
  return text.str();
}

std::string copied_comment(const std::string& declared) { return std::string(kCommentPrefix) + "copied; " + declared; }

/// The catalog spells nested types in its own way, for example without the quotes around the fields of a struct.
bool Column::is_copied() const {
  if (is_cast) return false;
  return comment == copied_comment(declared) || (!type.children.empty() && comment == copied_comment(sql_type(type)));
}

tables::TableDefinition Table::definition(const std::string& known_as) const {
  tables::TableDefinition result{.name = known_as, .key = key, .fold = runtime::in_lower_case};
  for (const auto& column : columns) {
    const auto inferred = inferred_of(column);
    auto type = column.type.children.empty() ? column.type.to_column().type : rows::Type::json;
    if (type == rows::Type::text && column.is_cast) type = rows::Type::other;
    if (type == rows::Type::text && inferred) type = inferred->type.type;
    const auto declared = runtime::in_lower_case(column.declared);
    result.columns
        .push_back({.name = column.name,
                    .index = result.columns.size(),
                    .rules = {.type = type, .null_if = tables::usual_null_rule(type), .takes_distant_dates = true},
                    .base_type = declared,
                    .declared_type = declared,
                    .is_generated = column.is_generated,
                    .holds_ids = type == rows::Type::text,
                    .inferred = inferred,
                    .is_null_if_absent = !column.has_default() && !column.is_generated,
                    .copied_type = column.is_copied() ? copied_type_text(column.type) : ""});
  }
  return result;
}

rows::Schema Table::schema() const {
  rows::Schema result{.engine = std::string(parquet::kEngine), .table = name.table, .key = key};
  for (const auto& column : columns) result.columns.push_back(column.type.to_column());
  return result;
}

Result<std::vector<Column>> describe_columns(Session& session, const std::string& from) {
  FLEXI_TRY(const auto described, session.query("DESCRIBE SELECT * FROM " + from));
  FLEXI_TRY(const auto result, session.run("SELECT * FROM " + from + " LIMIT 0"));
  std::vector<Column> columns;
  for (const auto& row : described) {
    const auto own =
        parquet::column_type_of(duck::Owned<duck::Type>(duck::column_logical_type(result.get(), columns.size())),
                                false);
    const bool is_cast = !own || !is_exchangeable(*own);
    columns.push_back({.name = row[0],
                       .declared = row[1],
                       .type = is_cast ? cast_type_of(row[1]) : *own,
                       .is_cast = is_cast});
    columns.back().type.name = row[0];
  }
  return columns;
}

Result<Table> describe_table(Session& session, const TableName& name) {
  Table table{.name = name};
  FLEXI_TRY(const auto details, session.query("SELECT comment, column_default, is_generated FROM duckdb_columns()" +
                                              name.where() + " ORDER BY column_index"));
  if (details.empty()) return table;
  FLEXI_TRY(table.columns, describe_columns(session, name.sql()));
  for (std::size_t i = 0; i < std::min(details.size(), table.columns.size()); ++i) {
    table.columns[i].comment = details[i][0];
    table.columns[i].default_sql = details[i][1];
    table.columns[i].is_generated = details[i][2] == "true";
  }
  FLEXI_TRY(const auto key, session.query("SELECT unnest(constraint_column_names) FROM duckdb_constraints()" +
                                          name.where() + " AND constraint_type = 'PRIMARY KEY'"));
  for (const auto& row : key) table.key.push_back(row[0]);
  return table;
}

Result<std::vector<std::string>> list_tables(Session& session, const std::string& schema) {
  return first_values(session, "SELECT table_name FROM duckdb_tables()" + TableName{.schema = schema}.where_schema());
}

Result<std::vector<std::string>> list_qualified_tables(Session& session, const std::string& own_schema) {
  return first_values(session, "SELECT if(lower(schema_name) = lower(" + literal(own_schema) +
                                   "), '', schema_name || '.') || table_name FROM duckdb_tables() "
                                   "WHERE database_name = current_database()");
}

Result<bool> has_registry(Session& session) {
  return has_rows(session, "duckdb_tables()" + TableName{.table = "flexiconnect_tables"}.where());
}

Result<bool> has_rows(Session& session, const std::string& from) {
  FLEXI_TRY(const auto rows, session.query("SELECT 1 FROM " + from + " LIMIT 1"));
  return !rows.empty();
}

Result<void> scan_texts(Session& session, const TableName& table, const std::string& column,
                        const tables::TableStore::VisitText& visit) {
  const DataType text;
  parquet::VectorReader reader(text);
  return session.stream("SELECT " + quoted_name(column) + " FROM " + table.sql(), [&](duck::Chunk* chunk) {
    reader.attach(duck::data_chunk_get_vector(chunk, 0));
    for (duck::Index row = 0; row < duck::data_chunk_get_size(chunk); ++row)
      if (!reader.is_null(row) && !visit(reader.text(row))) return false;
    return true;
  });
}

}  // namespace flexi::connectors::duckdb
