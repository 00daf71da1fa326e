// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/vendor.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::adbc {

namespace {

constexpr std::string_view kMergeRows =
    "MERGE INTO {table} AS t USING {stage} AS s ON {matches} WHEN MATCHED AND {differs} THEN UPDATE SET {assignments} "
    "WHEN NOT MATCHED THEN INSERT ({columns}) VALUES ({values});";
constexpr std::string_view kUpdateRows =
    "UPDATE {table} AS t SET {assignments} FROM {stage} AS s WHERE {matches} AND {differs}";
constexpr std::string_view kInsertRows =
    "INSERT INTO {table} ({columns}) SELECT {values} FROM {stage} AS s "
    "LEFT JOIN {table} AS t ON {matches} WHERE t.{first_key} IS NULL";
constexpr std::string_view kDiffersInSql92 =
    "{old} <> {new} OR ({old} IS NULL AND {new} IS NOT NULL) OR ({old} IS NOT NULL AND {new} IS NULL)";
constexpr std::string_view kAsVarchar = "CAST({value} AS varchar)";

constexpr ColumnType kPostgresTypes[] = {
    {Kind::boolean, "boolean"},
    {Kind::int16, "smallint"},
    {Kind::int32, "integer"},
    {Kind::int64, "bigint"},
    {Kind::float32, "real"},
    {Kind::float64, "double precision"},
    {Kind::decimal, "numeric({digits})"},
    {Kind::text, "text"},
    {Kind::bytes, "bytea"},
    {Kind::uuid, "uuid", "z"},
    {Kind::json, "json", "u", kAsVarchar},
    {Kind::date, "date"},
    {Kind::time, "time"},
    {Kind::timestamp, "timestamp"},
    {Kind::timestamptz, "timestamptz"}};
/// The driver drops the point of money, and the dimensions of an array.
constexpr Reading kPostgresReadings[] = {{"money", "{value}::numeric"},
                                         {"oid", "{value}::bigint"},
                                         {"_*", "to_json({value})"},
                                         {"@(opaque|regproc)", kAsVarchar}};

constexpr ColumnType kSqliteTypes[] = {
    {Kind::boolean, "BOOLEAN"},
    {Kind::int64, "INTEGER"},
    {Kind::float64, "REAL"},
    {Kind::decimal, "DECIMAL({digits})", "u"},
    {Kind::text, "TEXT"},
    {Kind::bytes, "BLOB"},
    {Kind::date, "DATE", "u"},
    {Kind::time, "TIME", "u"},
    {Kind::timestamp, "TIMESTAMP", "u"},
    {Kind::timestamptz, "TIMESTAMPTZ", "u"}};
constexpr Reading kSqliteReadings[] = {
    {"*int*", {}, Kind::int64},         {"*char*", {}, Kind::text},      {"*text*", {}, Kind::text},
    {"blob", {}, Kind::bytes},          {"real", {}, Kind::float64},     {"double*", {}, Kind::float64},
    {"float*", {}, Kind::float64},      {"decimal*", {}, Kind::decimal}, {"numeric*", {}, Kind::decimal},
    {"bool*", {}, Kind::boolean},       {"date", {}, Kind::date},        {"timestamptz", {}, Kind::timestamptz},
    {"timestamp", {}, Kind::timestamp}, {"time", {}, Kind::time}};
/// The driver guesses a column's type from its first rows, and rounds the values of other types.
constexpr std::string_view kSqliteAsTagged =
    R"(CASE typeof({value}) WHEN 'text' THEN '"' || {value} WHEN 'integer' THEN {value} || '' )"
    R"(WHEN 'null' THEN 'null' WHEN 'blob' THEN '"\x' || lower(hex({value})) ELSE CASE {value} )"
    R"(WHEN 9e999 THEN '"Infinity' WHEN -9e999 THEN '"-Infinity' ELSE quote({value}) END END)";

constexpr ColumnType kDuckdbTypes[] = {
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
    {Kind::decimal, "DECIMAL({digits})"},
    {Kind::text, "VARCHAR"},
    {Kind::bytes, "BLOB"},
    {Kind::uuid, "UUID", "u"},
    {Kind::json, "JSON", "u"},
    {Kind::date, "DATE"},
    {Kind::time, "TIME"},
    {Kind::timestamp, "TIMESTAMP"},
    {Kind::timestamp_ns, "TIMESTAMP_NS"},
    {Kind::timestamptz, "TIMESTAMPTZ"}};
constexpr Reading kDuckdbReadings[] = {
    {"uuid", {}, Kind::uuid},
    {"json", {}, Kind::json},
    {"uhugeint", kAsVarchar, Kind::decimal},
    {"bignum", kAsVarchar, Kind::decimal},
    {"bit", kAsVarchar},
    {"time with time zone", kAsVarchar}};

constexpr ColumnType kClickhouseTypes[] = {
    {Kind::boolean, "Bool"},
    {Kind::int8, "Int8"},
    {Kind::int16, "Int16"},
    {Kind::int32, "Int32"},
    {Kind::int64, "Int64"},
    {Kind::uint8, "UInt8"},
    {Kind::uint16, "UInt16"},
    {Kind::uint32, "UInt32"},
    {Kind::uint64, "UInt64"},
    {Kind::float32, "Float32"},
    {Kind::float64, "Float64"},
    {Kind::decimal, "Decimal({digits})"},
    {Kind::text, "String"},
    {Kind::bytes, "String"},
    {Kind::date, "Date32"},
    {Kind::timestamp, "DateTime64(6, 'UTC')", "tsu:UTC"},
    {Kind::timestamptz, "DateTime64(6, 'UTC')"},
    {Kind::timestamp_ns, "DateTime64(9, 'UTC')", "tsn:UTC"},
    {Kind::timestamptz_ns, "DateTime64(9, 'UTC')"}};
/// Arrow gets the numbers and bytes in which these are stored.
constexpr Reading kClickhouseReadings[] = {
    {"@(Array|Map|Tuple|Nested|Variant)(*@(Date|Enum|IPv|Int128|Int256|FixedString)*", "toJSONString({value})",
     Kind::json},
    {"*@(Enum|IPv|FixedString)*", "toString({value})"},
    {"*Int@(128|256)*", "toString({value})", Kind::decimal},
    {"*DateTime?([!6]*)", "toDateTime64({value}, 3, 'UTC')"},
    {"*Date?([!3T]*)", "toDate32({value})"}};

// The remaining three have never been run. Their text columns may inherit a collation that ignores case.

constexpr ColumnType kSnowflakeTypes[] = {
    {Kind::boolean, "BOOLEAN"},
    {Kind::int64, "BIGINT"},
    {Kind::float64, "DOUBLE"},
    {Kind::decimal, "NUMBER({digits})"},
    {Kind::text, "VARCHAR", {}, "COLLATE({value}, 'utf8')"},
    {Kind::bytes, "BINARY"},
    {Kind::date, "DATE"},
    {Kind::time, "TIME(6)"},
    {Kind::timestamp, "TIMESTAMP_NTZ(6)"},
    {Kind::timestamptz, "TIMESTAMP_LTZ(6)"}};
/// The driver scales some other precisions wrongly: it takes the ticks of TIMESTAMP_NTZ(7) for microseconds.
constexpr Reading kSnowflakeReadings[] = {{"time", "CAST({value} AS TIME(9))"},
                                          {"timestamp_ntz", "CAST({value} AS TIMESTAMP_NTZ(9))"},
                                          {"timestamp_ltz", "CAST({value} AS TIMESTAMP_LTZ(9))"},
                                          {"timestamp_tz", "CAST({value} AS TIMESTAMP_TZ(9))"}};

/// The driver cannot load a DATETIME. It sets no decimalTargetTypes, so its load jobs read a decimal as NUMERIC.
constexpr ColumnType kBigqueryTypes[] = {
    {Kind::boolean, "BOOL"},
    {Kind::int64, "INT64"},
    {Kind::float64, "FLOAT64"},
    {.kind = Kind::decimal, .sql = "NUMERIC", .max_whole_digits = 29, .max_scale = 9},
    {Kind::text, "STRING", {}, "CAST({value} AS BYTES)"},
    {Kind::bytes, "BYTES"},
    {Kind::date, "DATE"},
    {Kind::time, "TIME"},
    {Kind::timestamp, "TIMESTAMP", "tsu:UTC"},
    {Kind::timestamptz, "TIMESTAMP"}};

/// Its `=` ignores trailing spaces and zero bytes, and usually case.
constexpr std::string_view kSqlServerBytes = "(CAST({value} AS varbinary(max)) + 0x01)";
constexpr ColumnType kSqlServerTypes[] = {
    {Kind::boolean, "bit"},
    {Kind::int16, "smallint"},
    {Kind::int32, "int"},
    {Kind::int64, "bigint"},
    {Kind::float32, "real"},
    {Kind::float64, "float"},
    {Kind::decimal, "decimal({digits})"},
    {Kind::text, "nvarchar(max)", {}, kSqlServerBytes},
    {Kind::bytes, "varbinary(max)", {}, kSqlServerBytes},
    {Kind::date, "date"},
    {Kind::time, "time"},
    {Kind::timestamp, "datetime2"},
    {Kind::timestamptz, "datetime2"}};

const Vendor kVendors[] = {
    {.name = "postgresql",
     .transaction_setup =
         "SELECT set_config('row_security', 'off', true), set_config('client_min_messages', 'error', true), "
         "set_config('client_encoding', 'UTF8', true), set_config('standard_conforming_strings', 'on', true)",
     .max_name_bytes = 63,
     .read_options = {{"adbc.postgresql.batch_size_hint_bytes", "1048576"}},
     .readings = kPostgresReadings,
     .types = kPostgresTypes,
     .has_transactions = true,
     .cascades = "pg_constraint WHERE confrelid = {table_text}::regclass AND confdeltype IN ('c', 'n', 'd')",
     .upsert = {kUpdateRows, kInsertRows}},
    {.name = "sqlite",
     .engine = "sqlite",
     .setup = {"PRAGMA busy_timeout = 10000", "PRAGMA legacy_alter_table = ON"},  // or a view would prevent a rename
     .has_server = false,
     .system_prefix = "sqlite_",
     .readings = kSqliteReadings,
     .as_tagged = kSqliteAsTagged,
     .types = kSqliteTypes,
     .has_machine_numbers = true,
     .has_transactions = true,
     .differs = "{old} IS NOT {new}",
     .create_schema = "",
     .upsert = {kUpdateRows, kInsertRows},
     .delete_absent = "DELETE FROM {table} WHERE _rowid_ NOT IN (SELECT t._rowid_ FROM {table} AS t JOIN {stage} AS s "
                      "ON {matches})"},
    {.name = "duckdb",
     // With further threads, one spins while another waits for our rows.
     .setup = {"SET autoinstall_known_extensions = false", "SET threads = 1", "SET streaming_buffer_size = '256KiB'",
               "SET write_buffer_row_group_count = 1"},
     .has_server = false,
     .describe = "DESCRIBE {query}",
     .readings = kDuckdbReadings,
     .types = kDuckdbTypes,
     .has_transactions = true,
     .upsert = {kMergeRows}},
    {.name = "clickhouse",
     .name_quote = '`',
     .has_backslash_escapes = true,
     .describe = "DESCRIBE ({query})",
     .readings = kClickhouseReadings,
     .utc_time = "toDateTime64('{value}', 6, 'UTC')",
     .types = kClickhouseTypes,
     // By default it collects a million rows before it writes any. Much smaller blocks cause more merges.
     .before_load = "SET min_insert_block_size_bytes = 64000000",
     .nullable = "Nullable({type})",
     .differs = kDiffersInSql92,
     .create_schema = "CREATE DATABASE {schema}",
     .create_table = "CREATE TABLE {table} ({definitions}) ENGINE = MergeTree ORDER BY tuple({key}) SETTINGS "
                     "allow_nullable_key = 1",
     .publish_new = "RENAME TABLE {stage} TO {table}",
     .replace = {"EXCHANGE TABLES {stage} AND {table}"}},
    {.name = "snowflake",
     .safe_defaults = {{"adbc.snowflake.sql.client_option.max_timestamp_precision", "nanoseconds_error_on_overflow"}},
     .folds_to_upper = true,
     .readings = kSnowflakeReadings,
     .utc_time = "TO_TIMESTAMP_TZ('{value} +00:00')",
     .announces_rows = true,
     .types = kSnowflakeTypes,
     .publish_new = "ALTER TABLE {stage} RENAME TO {table}",
     .replace = {"CREATE OR REPLACE TABLE {table} COPY GRANTS AS SELECT * FROM {stage}"},
     .upsert = {kMergeRows}},
    {.name = "bigquery",
     .name_quote = '`',
     .has_backslash_escapes = true,
     .announces_rows = true,  // and after a failed download, its stream ends without an error
     .types = kBigqueryTypes,
     .publish_new = "CREATE TABLE {table} COPY {stage}",
     .replace = {"CREATE OR REPLACE TABLE {table} COPY {stage}"},
     .upsert = {kMergeRows}},
    {.name = "sql server",
     .max_name_bytes = 128,
     .utc_time = "CAST('{value}' AS datetime2)",
     .first_rows = "SELECT TOP {count} {rest}",
     .nests_any_query = false,
     .types = kSqlServerTypes,
     .has_transactions = true,
     .count = "count_big(*)",
     .differs = kDiffersInSql92,
     .cascades =
         "sys.foreign_keys WHERE referenced_object_id = OBJECT_ID(N{table_text}) AND delete_referential_action > 0",
     .publish_new = "EXEC sp_rename N{stage_text}, N{name_text}",
     .upsert = {kMergeRows},
     .delete_absent = "DELETE t FROM {table} AS t WHERE NOT EXISTS (SELECT 1 FROM {stage} AS s WHERE {matches})"},
};

const Vendor kOtherVendor{.first_rows = "SELECT {rest}", .nests_any_query = false};

}  // namespace

const Vendor& vendor_named(std::string_view reported_name) {
  const auto name = runtime::in_lower_case(reported_name);
  for (const auto& vendor : kVendors)
    if (name.contains(vendor.name)) return vendor;
  return kOtherVendor;
}

}  // namespace flexi::connectors::adbc
