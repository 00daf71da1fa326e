// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/catalog.hpp"

#include <algorithm>
#include <set>

#include "drivers/endpoint/suggestion.hpp"
#include "formats/parquet/values.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::adbc {

using core::Result;

using rows::Token;

namespace {

std::vector<const Token*> children_of(const Token& parent) {
  std::vector<const Token*> children;
  for (const auto* child = parent.first(); child != parent.next(); child = child->next()) children.push_back(child);
  return children;
}

/// One that is null or absent has no text and no children.
const Token& catalog_member(const Token& object, std::string_view name) {
  static constexpr Token kAbsent;
  for (const auto* member : children_of(object))
    if (member->name == name && member->is != Token::Is::null) return *member;
  return kAbsent;
}

CatalogTable read_catalog_table(const std::string& schema, const Token& object) {
  const auto type = runtime::in_lower_case(catalog_member(object, "table_type").text);
  CatalogTable table{.name = {schema, std::string(catalog_member(object, "table_name").text)},
                     .is_view = type.contains("view") || type == "index" || type == "trigger"};
  for (const auto* column : children_of(catalog_member(object, "table_columns")))
    table.native_types.emplace(catalog_member(*column, "column_name").text,
                               catalog_member(*column, "xdbc_type_name").text);
  for (const auto* constraint : children_of(catalog_member(object, "table_constraints"))) {
    if (catalog_member(*constraint, "constraint_type").text != "PRIMARY KEY") continue;
    for (const auto* name : children_of(catalog_member(*constraint, "constraint_column_names")))
      table.key.emplace_back(name->text);
  }
  return table;
}

struct SchemaContent {
  bool exists = false;
  std::vector<CatalogTable> tables{};
};

Result<SchemaContent> read_schema(Session& session, Depth depth, const TableName& like) {
  FLEXI_TRY(const auto catalogs, session.objects(depth, like));
  formats::parquet::JsonTokens parser;
  SchemaContent content;
  for (const auto& catalog : catalogs) {
    const auto* schemas = parser.parse(catalog.back().empty() ? "[]" : catalog.back());
    if (!schemas) return core::invalid_argument("the schema has too many tables to list them: name one with --table");
    for (const auto* schema : children_of(*schemas)) {
      const auto name = catalog_member(*schema, "db_schema_name").text;
      if (like.schema.empty() && !name.empty())
        return core::invalid_argument("the connection has no default schema: add schema=NAME to the address");
      if (name != like.schema) continue;
      content.exists = true;
      for (const auto* table : children_of(catalog_member(*schema, "db_schema_tables")))
        content.tables.push_back(read_catalog_table(like.schema, *table));
    }
  }
  return content;
}

}  // namespace

TableName qualified_name(const Session& session, const std::string& name) {
  const auto& vendor = session.vendor();
  const auto dot = vendor.create_schema.empty() ? name.npos : name.find('.');
  if (dot == name.npos) return {session.schema(), vendor.stored_name(name)};
  return {vendor.stored_name(name.substr(0, dot)), vendor.stored_name(name.substr(dot + 1))};
}

Result<bool> has_schema(Session& session, const std::string& schema) {
  FLEXI_TRY(const auto content, read_schema(session, Depth::schemas, {schema}));
  return content.exists || schema.empty();
}

Result<std::vector<CatalogTable>> list_tables(Session& session, const std::string& schema, const std::string& prefix) {
  FLEXI_TRY(auto content, read_schema(session, Depth::tables, {schema, prefix + "%"}));
  std::erase_if(content.tables, [&prefix](auto& table) { return !table.name.table.starts_with(prefix); });
  return std::move(content.tables);
}

Result<std::optional<CatalogTable>> find_table(Session& session, const TableName& name) {
  auto content = read_schema(session, Depth::columns, name);
  if (!content) {
    // Snowflake's driver asks for the keys of the table, which fails if there is no such table.
    const auto listed = list_tables(session, name.schema, name.table);
    const auto has_name = [&name](const CatalogTable& each) { return each.name.table == name.table; };
    if (!listed || std::ranges::any_of(listed.value(), has_name)) return content.error();
    return std::optional<CatalogTable>();
  }
  for (auto& table : content.value().tables)
    if (table.name.table == name.table) return std::optional(std::move(table));
  return std::optional<CatalogTable>();
}

Result<CatalogTable> existing_table(Session& session, const std::string& name) {
  const auto qualified = qualified_name(session, name);
  for (const auto& candidate : {TableName{session.schema(), name}, qualified}) {
    if (candidate.schema.empty() && !qualified.schema.empty()) continue;
    FLEXI_TRY(auto table, find_table(session, candidate));
    if (table) return std::move(*table);
  }
  FLEXI_TRY(const auto others, list_tables(session, qualified.schema));
  std::set<std::string> names;
  for (const auto& other : others) names.insert(other.name.table);
  return core::not_found("there is no table " + name + drivers::suggestion(qualified.table, names));
}

}  // namespace flexi::connectors::adbc
