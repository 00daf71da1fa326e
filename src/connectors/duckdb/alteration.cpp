// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/alteration.hpp"

#include <algorithm>

#include "connectors/duckdb/copied_types.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/text/lists.hpp"

namespace flexi::connectors::duckdb {

using core::Result;
using rows::Type;

namespace {

std::string inferred_type(const tables::InferredColumn& column) {
  constexpr std::size_t kUsualMaxScale = 9;  // longer fractions come from binary arithmetic
  if (column.type.type != Type::decimal) return sql_type(rows::DataType::widest(column.type.type));
  const bool fits_decimal = column.whole_digits + column.scale <= parquet::kMaxDecimalDigits;
  if (!column.has_long_numbers && (column.scale > kUsualMaxScale || !fits_decimal)) return "DOUBLE";
  return fits_decimal ? "DECIMAL(38," + std::to_string(column.scale) + ")" : "VARCHAR";
}

/// A direct cast between a decimal and a double could change the last digit.
std::string cast_by_text(const std::string& value, const std::string& type) {
  return "TRY_CAST(" + value + "::VARCHAR AS " + type + ")";
}

/// As the rows of a source have them.
std::string iso_times_sql(const std::string& value) {
  return "regexp_replace(regexp_replace(" + value + R"(::VARCHAR, '^([0-9-]+) ([0-9])', '\1T\2'), '[+]00$', 'Z'))";
}

std::string converted_sql(const Column& column, const Column& wanted) {
  if (!wanted.conversion.empty()) return wanted.conversion;
  const auto value = quoted_name(column.name);
  const auto& type = wanted.declared;
  if (type == column.declared) return value;
  // A struct's text does not survive a change of its fields.
  const bool stays_nested = !column.type.children.empty() && column.is_copied() && type != "VARCHAR";
  return stays_nested ? "CAST(" + value + " AS " + type + ")" : cast_by_text(value, type);
}

/// The wanted type, or text if that would change a stored value.
Result<std::string> lossless_type(Session& session, const Table& table, const Column& column,
                                  const std::string& wanted) {
  if (wanted == column.declared) return wanted;
  const auto value = quoted_name(column.name);
  FLEXI_TRY(const bool would_change, has_rows(session, table.name.sql() + " WHERE " + value + " IS DISTINCT FROM " +
                                                           cast_by_text(cast_by_text(value, wanted), column.declared)));
  return would_change ? std::string("VARCHAR") : wanted;
}

/// ALTER also converts the rows that have been deleted, so only a query may fail for a text that it cannot read.
Result<std::string> parse_texts_sql(Session& session, const Table& table, const Column& column,
                                    const std::string& type) {
  const auto value = quoted_name(column.name);
  FLEXI_TRY(session.query("SELECT count(" + value + "::" + type + ") FROM " + table.name.sql()));
  return cast_by_text(value, type);
}

std::string comment_of(std::optional<tables::InferredColumn> inferred, const std::string& type) {
  if (!inferred) return {};
  if (type == "DOUBLE") inferred->type.is_rewritten = true;  // it keeps no trailing zeros
  return inferred_comment(*inferred, type);
}

struct WantedType {
  std::string declared;
  bool is_copied = false;
};

/// @param existing null: the column is new
WantedType wanted_type(const tables::Alteration::ColumnChange& change, const Column* existing) {
  if (const auto copied = parse_copied_type(change.copied_type)) return {sql_type(*copied), true};
  if (!change.copied_type.empty()) return {change.copied_type};
  if (change.inferred) return {inferred_type(*change.inferred)};
  auto type = created_type(change.wanted, change.engine);
  if (!is_open_decimal(change.wanted, change.engine)) return {sql_type(type)};
  if (existing && existing->type.kind == rows::Kind::decimal) type = widened_type(existing->type, type);
  return {sql_type(type), true};
}

/// Whether the source's column needs the same type as before.
bool is_unchanged(const tables::Alteration& alteration, const tables::Alteration::ColumnChange& change) {
  const auto* former = alteration.former_source ? alteration.former_source->find(change.wanted.name) : nullptr;
  if (!former || former->number < 0) return false;
  const auto before = wanted_type({.wanted = *former, .engine = change.engine}, nullptr);
  const auto now = wanted_type(change, nullptr);
  return before.declared == now.declared && before.is_copied == now.is_copied;
}

Result<Table> wanted_table(Session& session, const Table& present, const tables::Alteration& alteration) {
  auto table = present;
  if (present.columns.empty() || alteration.replaces_key) table.key = alteration.key;
  for (const auto& change : alteration.columns) {
    if (change.role == tables::Alteration::ColumnChange::Role::id) table.key = {change.wanted.name};
    const auto* existing = change.existing ? &present.columns[change.existing->index] : nullptr;
    if (existing && is_unchanged(alteration, change)) continue;
    auto type = wanted_type(change, existing);
    if (!existing) {
      table.columns.push_back({.name = change.wanted.name});
    } else if (change.parses_texts) {
      FLEXI_TRY(table.columns[change.existing->index].conversion,
                parse_texts_sql(session, present, *existing, type.declared));
    } else if (alteration.is_sync && type.declared == "VARCHAR" && rows::holds_dates(existing->type.family())) {
      table.columns[change.existing->index].conversion = iso_times_sql(quoted_name(existing->name));
    } else if (existing->type.children.empty() || !existing->is_copied()) {
      FLEXI_TRY(type.declared, lossless_type(session, present, *existing, type.declared));
    }
    auto& column = existing ? table.columns[change.existing->index] : table.columns.back();
    const bool has_own_comment = alteration.source && !column.comment.empty() && !column.is_copied();
    column.declared = type.declared;
    if (has_own_comment) continue;
    column.comment = type.is_copied ? copied_comment(type.declared) : comment_of(change.inferred, type.declared);
  }
  return table;
}

std::string comment_sql(const std::string& table, const Column& column) {
  return "COMMENT ON COLUMN " + table + "." + quoted_name(column.name) + " IS " + literal(column.comment) + ";";
}

std::string create_sql(const std::string& name, const Table& table) {
  auto sql = "CREATE TABLE " + name + " (" + runtime::joined(table.columns, [](auto& column) {
               return quoted_name(column.name) + " " + column.declared;
             });
  if (!table.key.empty()) sql += ", PRIMARY KEY (" + runtime::joined(table.key, quoted_name) + ")";
  sql += ");";
  for (const auto& column : table.columns)
    if (!column.comment.empty()) sql += comment_sql(name, column);
  return sql;
}

/// DuckDB alters neither a key nor the types of its columns.
Result<void> rebuild(Session& session, const Table& present, const Table& wanted) {
  FLEXI_TRY(const auto objects, session.query("SELECT 1 FROM duckdb_constraints()" + present.name.where() +
                                              " UNION ALL SELECT 1 FROM duckdb_indexes()" + present.name.where()));
  const auto of_key = present.key.empty() ? 0 : present.key.size() + 1;  // each of its columns is NOT NULL
  if (objects.size() > of_key || std::ranges::any_of(present.columns, &Column::has_default))
    return drivers::lasting_error(
        "its key must change, which needs a new table without your indexes, constraints and defaults: drop them");
  const auto value = [&](const Column& column) {
    const auto& altered = *std::ranges::find(wanted.columns, column.name, &Column::name);
    return converted_sql(column, altered) + " AS " + quoted_name(column.name);
  };
  const auto name = present.name.sql();
  return session.execute("CREATE TEMP TABLE flexiconnect_rebuilt AS SELECT " + runtime::joined(present.columns, value) +
                         " FROM " + name + "; DROP TABLE " + name + "; " + create_sql(name, wanted) + "INSERT INTO " +
                         name + " BY NAME FROM flexiconnect_rebuilt; DROP TABLE flexiconnect_rebuilt");
}

Result<void> change_table(Session& session, const Table& present, const Table& wanted) {
  const auto table = present.name.sql();
  if (wanted.key != present.key) return rebuild(session, present, wanted);
  std::string sql;
  for (std::size_t i = 0; i < wanted.columns.size(); ++i) {
    const auto& column = wanted.columns[i];
    const auto* before = i < present.columns.size() ? &present.columns[i] : nullptr;
    const auto quoted = quoted_name(column.name);
    if (!before) {
      sql += "ALTER TABLE " + table + " ADD COLUMN " + quoted + " " + column.declared + ";";
    } else if (before->declared != column.declared) {
      if (std::ranges::count(present.key, column.name) > 0) return rebuild(session, present, wanted);
      sql += "ALTER TABLE " + table + " ALTER " + quoted + " TYPE " + column.declared + " USING " +
             converted_sql(*before, column) + ";";
    }
    if (column.comment != (before ? before->comment : "")) sql += comment_sql(table, column);
  }
  if (sql.empty()) return core::ok();
  return session.execute(sql);
}

}  // namespace

Result<void> alter_table(Session& session, const TableName& name, const tables::Alteration& alteration) {
  FLEXI_TRY(const auto present, describe_table(session, name));
  FLEXI_TRY(const auto wanted, wanted_table(session, present, alteration));
  if (!present.columns.empty()) return change_table(session, present, wanted);
  FLEXI_TRY(name.is_in_main() ? core::ok() : session.execute("CREATE SCHEMA IF NOT EXISTS " + name.schema_sql()));
  return session.execute(create_sql(name.sql(), wanted));
}

Result<void> widen_decimal(Session& session, const TableName& name, const std::string& column,
                           const rows::DataType& type) {
  FLEXI_TRY(const auto present, describe_table(session, name));
  auto wanted = present;
  const auto found = std::ranges::find(wanted.columns, column, &Column::name);
  if (found == wanted.columns.end() || !found->is_copied() || found->type.kind != rows::Kind::decimal)
    return core::ok();
  const auto declared = sql_type(widened_type(found->type, type));
  FLEXI_TRY(const auto lossless, lossless_type(session, present, *found, declared));
  if (lossless == declared) found->declared = declared;
  found->comment = lossless == declared ? copied_comment(declared) : "";
  return change_table(session, present, wanted);
}

}  // namespace flexi::connectors::duckdb
