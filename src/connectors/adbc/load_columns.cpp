// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/load_columns.hpp"

#include <algorithm>
#include <map>

#include "rows/exact_types.hpp"
#include "rows/stored_times.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/similar_name.hpp"
#include "tables/sync_state.hpp"

namespace flexi::connectors::adbc {

using core::Result;

bool LoadColumn::keeps_values() const {
  if (was_empty || !is_retyped() || rows::covering_type(*old_type, type) == type) return true;
  const auto old = old_type->kind;
  // The database refuses a number that leaves no room for the further decimals.
  if (old == Kind::decimal && type.kind == old && type.precision == rows::kMaxDecimalDigits)
    return type.scale > old_type->scale;
  return type.kind == Kind::text && (rows::is_integer(old) || old == Kind::date || old == Kind::uuid);
}

LoadColumns plan_columns(LoadColumns old, const formats::TableLayout& layout, bool keeps_rows) {
  const auto fields = layout.types();
  auto columns = std::move(old);
  std::map<std::string, std::size_t> by_lower_name;
  for (std::size_t i = 0; i < columns.size(); ++i) by_lower_name[runtime::in_lower_case(columns[i].type.name)] = i;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto [entry, is_new] = by_lower_name.emplace(runtime::in_lower_case(fields[i].name), columns.size());
    if (is_new) columns.push_back({.type = fields[i]});
    auto& column = columns[entry->second];
    column.type = layout.column(i).type_after(column.type, keeps_rows);
    column.field = i;
  }
  return columns;
}

const LoadColumn* column_of_field(const LoadColumns& columns, const std::string& field) {
  const auto name_of = [](const LoadColumn& column) -> const std::string& { return column.type.name; };
  return field.empty() ? nullptr : tables::find_name(columns, field, name_of);
}

Result<void> create_table(Session& session, const TableName& table, const LoadColumns& columns,
                          const tables::Names& key) {
  const auto& vendor = session.vendor();
  tables::Names definitions, quoted_key;
  for (const auto& column : columns) {
    if (column.type.name.size() > vendor.max_name_bytes)
      return core::invalid_argument("the name \"" + column.type.name + "\" has more than " +
                                    std::to_string(vendor.max_name_bytes) + " bytes: rename the field with a step");
    definitions.push_back(vendor.column(column.type.name) + " " + StoredType::of(column.type, vendor).sql);
  }
  for (const auto& name : key) quoted_key.push_back(vendor.column(name));
  return session.execute(fill(vendor.create_table, {{"table", table.sql(vendor)},
                                                    {"definitions", tables::comma_separated(definitions)},
                                                    {"key", tables::comma_separated(quoted_key)}}));
}

Result<void> drop_table(Session& session, const TableName& table) {
  return session.execute("DROP TABLE IF EXISTS " + table.sql(session.vendor()));
}

}  // namespace flexi::connectors::adbc
