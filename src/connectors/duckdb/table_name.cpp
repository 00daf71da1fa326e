// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/table_name.hpp"

#include <string_view>
#include <vector>

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::duckdb {

namespace {

/// Divides a name at its first dot outside of double quotes, which it removes.
std::vector<std::string> parts_of_name(std::string_view name) {
  std::vector<std::string> parts(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (is_quoted && name.substr(i).starts_with("\"\"")) parts.back() += name[i++];
    else if (name[i] == '"') is_quoted = !is_quoted;
    else if (name[i] == '.' && !is_quoted && parts.size() == 1) parts.emplace_back();
    else parts.back() += name[i];
  }
  if (is_quoted || parts.front().empty() || parts.back().empty()) return {std::string(name)};
  return parts;
}

}  // namespace

bool TableName::is_in_main() const { return runtime::in_lower_case(schema) == kMainSchema; }

std::string TableName::schema_sql() const {
  return (database.empty() ? "" : quoted_name(database) + ".") + quoted_name(schema);
}

std::string TableName::sql() const { return (is_in_main() ? "" : schema_sql() + ".") + quoted_name(table); }

std::string TableName::where_schema() const {
  return " WHERE database_name = current_database() AND lower(schema_name) = lower(" + literal(schema) + ")";
}

std::string TableName::where() const {
  return where_schema() + " AND lower(table_name) = lower(" + literal(table) + ")";
}

std::string TableName::registry_name() const {
  return runtime::in_lower_case(is_in_main() ? table : quoted_name(schema) + "." + quoted_name(table));
}

core::Result<TableName> TableNaming::resolve(Session& session, const std::string& name) const {
  TableName result{.schema = schema, .table = name};
  if (!is_by_source && name.contains('.')) {
    FLEXI_TRY(const auto namesakes, session.query("SELECT 1 FROM duckdb_columns()" + result.where() + " LIMIT 1"));
    if (namesakes.empty()) {
      const auto parts = parts_of_name(name);
      result = {.schema = parts.size() > 1 ? parts.front() : schema, .table = parts.back()};
    }
  }
  if (result.is_in_main()) return result;
  FLEXI_TRY(const auto database, session.query("SELECT current_database()"));
  result.database = database.at(0).at(0);
  return result;
}

}  // namespace flexi::connectors::duckdb
