// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/catalog.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "drivers/endpoint/suggestion.hpp"
#include "runtime/text/search_terms.hpp"
#include "tables/structure/ddl_tokens.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

Family family_of_type(std::string_view type) {
  for (const auto* suffix : {"blob", "binary", "geometry", "point", "linestring", "polygon", "collection", "vector"})
    if (type.ends_with(suffix)) return Family::bytes;
  if (type.ends_with("int")) return Family::integer;
  constexpr std::pair<std::string_view, Family> kFamilies[] = {
      {"year", Family::integer},   {"decimal", Family::decimal},   {"float", Family::float32},
      {"double", Family::float64}, {"bit", Family::bit},           {"date", Family::date},
      {"time", Family::time},      {"datetime", Family::datetime}, {"timestamp", Family::timestamp},
      {"json", Family::json}};
  for (const auto& [name, family] : kFamilies)
    if (type == name) return family;
  return Family::text;
}

/// MariaDB's JSON is LONGTEXT with a check, which only a result's metadata shows to every user who can read it.
Result<void> find_json_aliases(Connection& connection, std::vector<Table>& tables) {
  if (!connection.is_mariadb()) return core::ok();
  std::vector<std::string> queries;
  std::vector<Column*> candidates;
  for (auto& table : tables)
    for (auto& column : table.columns) {
      if (column.data_type != "longtext") continue;
      candidates.push_back(&column);
      queries.push_back("SELECT " + quoted_name(column.name) + " FROM " + quoted_name(table.name) + " LIMIT 0");
    }
  std::vector<drivers::mysql::Answer> answers;
  FLEXI_TRY(connection.query_all(queries, answers));
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if (answers.at(i).columns.at(0).type != "json") continue;
    candidates[i]->declared = candidates[i]->data_type = "json";
    candidates[i]->family = Family::json;
  }
  return core::ok();
}

void add_unique_keys(Table& table, const drivers::mysql::Rows& parts) {
  for (const auto& part : parts) {
    if (table.unique_keys.empty() || table.unique_keys.back().name != part[0])
      table.unique_keys.push_back({.name = part[0]});
    table.unique_keys.back().columns.push_back(part[1]);
    table.unique_keys.back().is_partial |= part[1].empty() || !part[2].empty();
  }
  const auto is_required = [&table](const std::string& name) {
    return table.find(name) && table.find(name)->is_required;
  };
  for (const auto& unique : table.unique_keys)
    if (table.key.empty() && std::ranges::all_of(unique.columns, is_required)) table.key = unique.columns;
}

void add_columns(Table& table, const drivers::mysql::Rows& columns) {
  for (const auto& row : columns) {
    auto& column = table.columns.emplace_back(Column::of(row[0], row[1]));
    column.charset = row[2];
    column.collation = row[3];
    column.comment = row[4];
    column.is_required = row[5] == "NO";
    column.is_generated = !row[6].empty();
    column.is_auto_increment = row[7].find("auto_increment") != std::string::npos;
  }
}

}  // namespace

Column Column::of(std::string name, std::string declared) {
  Column column{.name = std::move(name), .declared = std::move(declared)};
  column.data_type = column.declared.substr(0, column.declared.find_first_of("( "));
  column.family = family_of_type(column.data_type);
  std::sscanf(column.declared.c_str() + column.data_type.size(), "(%u,%u", &column.length, &column.scale);
  column.is_unsigned = column.family != Family::text && column.declared.contains(" unsigned");
  return column;
}

rows::Type Column::type() const {
  using rows::Type;
  switch (family) {
    case Family::integer: return is_unsigned && data_type == "bigint" ? Type::decimal : Type::integer;
    case Family::bit: return length == 1 ? Type::boolean : length == 64 ? Type::decimal : Type::integer;
    case Family::decimal: return Type::decimal;
    case Family::float32:
    case Family::float64: return Type::real;
    case Family::text: return data_type == "uuid" ? Type::uuid : Type::text;
    case Family::bytes: return Type::bytes;
    case Family::date: return Type::date;
    case Family::datetime: return Type::timestamp;
    case Family::timestamp: return Type::timestamptz;
    case Family::json: return Type::json;
    case Family::time: break;
  }
  return Type::other;
}

const Column* Table::find(std::string_view column) const {
  auto found = std::ranges::find(columns, column, &Column::name);
  if (found == columns.end())
    found = std::ranges::find(columns, runtime::folded(column), [](const Column& each) {
      return runtime::folded(each.name);
    });
  return found == columns.end() ? nullptr : &*found;
}

bool Table::is_unique(const std::vector<std::string>& names) const {
  return std::ranges::any_of(unique_keys, [&names](const UniqueKey& each) {
    return !each.is_partial && std::ranges::is_permutation(each.columns, names);
  });
}

rows::Schema Table::schema(std::string origin) const {
  rows::Schema result{.engine = kEngine, .origin = std::move(origin), .table = name, .key = key};
  for (const auto& column : columns) {
    const bool has_collation = column.family == Family::text && !column.collation.empty();
    result.columns.push_back({.name = column.name,
                              .type = column.type(),
                              .is_required = column.is_required && !column.zero_is_null,
                              .native_type =
                                  has_collation ? column.declared + " COLLATE " + column.collation : column.declared});
  }
  return result;
}

void ZeroDates::describe(runtime::OptionVisitor& v) {
  v.field("zero_dates", policy, "null: outside the key, read dates like 0000-00-00 and 2026-00-00 as NULL",
          {.one_of = "keep, null"});
}

void ZeroDates::apply(Table& table) const {
  for (auto& column : table.columns) {
    const bool has_date =
        column.family == Family::date || column.family == Family::datetime || column.family == Family::timestamp;
    column.zero_is_null = policy == "null" && has_date && std::ranges::count(table.key, column.name) == 0;
  }
}

std::string ZeroDates::applied_to(const std::string& statement) const {
  if (policy != "null") return statement;
  constexpr std::string_view kDefault = " DEFAULT '";
  std::string result;
  std::istringstream lines(statement);
  for (std::string line; std::getline(lines, line);) {
    const auto tokens = tables::ddl_tokens(line, kEngine);
    const auto clause = std::ranges::find(tokens, "default", &tables::DdlToken::keyword);
    const auto value = tables::DdlCursor({clause, tokens.end()}).peek(1).text;
    const bool is_zero = value.starts_with("0000-") || value.contains("-00");
    const auto at = line.find(kDefault);
    if (is_zero && at != line.npos && tables::DdlCursor(tokens).is("date datetime timestamp", 1))
      line.erase(at, kDefault.size() + value.size() + 1);
    result += (result.empty() ? "" : "\n") + line;
  }
  return result;
}

Result<std::vector<std::string>> table_names(Connection& connection) {
  FLEXI_TRY(const auto rows, connection.query("SHOW FULL TABLES"));
  std::vector<std::string> names;
  for (const auto& row : rows)
    if (row[1] == "BASE TABLE" || row[1] == "SYSTEM VERSIONED") names.push_back(row[0]);
  return names;
}

std::string suggest_table(Connection& connection, const std::string& name) {
  const auto names = table_names(connection);
  return names ? drivers::suggestion(name, {names.value().begin(), names.value().end()}) : "";
}

Result<Table> describe_table(Connection& connection, const std::string& name) {
  FLEXI_TRY(auto tables, describe_tables(connection, {&name, 1}));
  if (!tables.front().columns.empty()) return std::move(tables.front());
  return core::not_found("there is no table " + quoted_name(name) + ", or the user has no privilege on it");
}

Result<std::vector<Table>> describe_tables(Connection& connection, std::span<const std::string> names) {
  constexpr std::size_t kQueriesPerTable = 3;
  // MariaDB shows a default as SQL, and MySQL as its value.
  const std::string lacks_default = connection.is_mariadb() ? "column_default <=> 'NULL'" : "column_default IS NULL";
  std::vector<std::string> queries;
  for (const auto& name : names) {
    const auto where = " WHERE table_schema = DATABASE() AND table_name = " + literal(name);
    queries.push_back("SELECT engine, table_rows FROM information_schema.tables" + where);
    queries.push_back("SELECT column_name, column_type, character_set_name, collation_name, column_comment, "
                      "is_nullable, generation_expression, extra, " +
                      lacks_default + ", column_default IS NULL FROM information_schema.columns" + where +
                      " ORDER BY ordinal_position");
    queries.push_back("SELECT index_name, column_name, sub_part FROM information_schema.statistics" + where +
                      " AND non_unique = 0 ORDER BY index_name <> 'PRIMARY', index_name, seq_in_index");
  }
  std::vector<drivers::mysql::Answer> answers;
  FLEXI_TRY(connection.query_all(queries, answers));
  std::vector<Table> tables;
  for (const auto& name : names) {
    const auto first = kQueriesPerTable * tables.size();
    auto& table = tables.emplace_back(Table{.name = name});
    const auto& found = answers.at(first).rows;
    if (found.empty()) continue;
    table.storage_engine = found[0][0];
    table.estimated_rows = std::strtoull(found[0][1].c_str(), nullptr, 10);
    add_columns(table, answers.at(first + 1).rows);
    for (const auto& column : answers.at(first + 1).rows) {
      const auto position = table.is_null_if_absent.size();
      if (column[5] == "NO" && column[9] == "1") table.columns_without_default.push_back(position);
      const bool is_plain = column[5] == "YES" && column[7].empty();
      table.is_null_if_absent.push_back(!table.storage_engine.empty() && is_plain && column[8] == "1");
    }
    add_unique_keys(table, answers.at(first + 2).rows);
  }
  FLEXI_TRY(find_json_aliases(connection, tables));
  return tables;
}

Result<std::string> database_identity(Connection& connection) {
  const std::string server = connection.is_mariadb() ? "@@server_id" : "@@server_uuid";
  FLEXI_TRY(const auto rows, connection.query("SELECT " + server + ", @@hostname, @@port, @@datadir, DATABASE()"));
  std::string identity = kEngine;
  for (const auto& part : rows.at(0)) identity += ":" + part;
  return identity;
}

}  // namespace flexi::connectors::mysql
