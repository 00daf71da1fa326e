// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/cell_columns.hpp"

#include <string>

#include "connectors/postgres/column_types.hpp"
#include "core/error_codes.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::connectors::postgres {

namespace {

/// @param native with its schema, unless it is built in
bool has_source_type(const Mirror& mirror, const Column& column, const std::string& native) {
  const auto type = native.substr(0, native.find(" COLLATE "));
  if (column.base_type.starts_with("money")) return false;  // its text depends on the server's locale
  // In changes, their -0 becomes 0, and a change of a keyless row must find the same text.
  if (type == "real[]" || type == "double precision[]") return false;
  if (!type.contains('.')) return type == column.declared_type;
  if (type != column.declared_type && type != "public." + column.declared_type) return false;
  // A type with the same name may have other fields, or round. A missing label is an error.
  const auto limit = mirror.limits.find(column.name);
  if (limit != mirror.limits.end()) return limit->second.kind == ValueLimit::Kind::label;
  return !column.is_structured() && !column.base_type.starts_with("json");
}

}  // namespace

std::vector<const Column*> columns_for_cells(const Mirror& mirror, const drivers::changes::CellLayout& layout) {
  const auto& table = mirror.definition;
  if (!table.stores_rows() || table.has_row_security) return {};
  std::vector<const Column*> columns;
  for (const auto& field : layout.event.fields) {
    const auto* column = table.find(field.column.name);
    if (!column || (column->is_generated && !column->is_identity)) return {};
    if (!has_source_type(mirror, *column, layout.native_types.at(columns.size()))) return {};
    columns.push_back(column);
  }
  return columns;
}

std::vector<const Column*> columns_for_cells(const Table& table, const drivers::changes::CellLayout& layout) {
  std::vector<const Column*> columns;
  for (const auto& field : layout.event.fields) {
    const auto* column = table.find(field.column.name);
    if (!column || column->is_generated || column->declared_type != layout.native_types.at(columns.size())) return {};
    // InsertLossDetector compares such numbers with their sequence.
    const bool is_integer = common_type(field.column.type) == rows::Type::integer;
    if (is_integer && (column->has_default || column->is_identity)) return {};
    columns.push_back(column);
  }
  return columns;
}

void pin_column_types(WriteSession& session, const std::string& table, Columns columns,
                      const WriteSession::OnError& on_error) {
  constexpr const char* kSelectUnaltered = R"(
SELECT FROM pg_attribute WHERE attrelid = $1::text::regclass
AND format_type(atttypid, atttypmod) = ($3::text[])[array_position($2::text[], attname::text)])";
  std::vector<std::string> names, types;
  for (const auto* column : columns) {
    names.push_back(column->name);
    types.push_back(column->declared_type);
  }
  const auto check = [wanted = columns.size()](std::size_t count, const pg::BoundStatement&) -> core::Result<void> {
    if (count == wanted) return core::ok();
    return core::with_code(tables::kWriteAgain, core::unavailable("the table has been altered"));
  };
  session.queue({.sql = "LOCK ONLY " + table + " IN ROW EXCLUSIVE MODE"}, {.on_error = on_error});
  session.queue({kSelectUnaltered, {pg::text(table), pg::text_array(names), pg::text_array(types)}},
                {.on_done = check});
}

}  // namespace flexi::connectors::postgres
