// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/mirror.hpp"

#include "connectors/postgres/migrations/table_registry.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::chrono::milliseconds kDescribeTimeout{1'500};

constexpr const char* kSelectMirror = R"(
SELECT attname::text, conname::text, EXISTS (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_type = '2'),
       EXISTS (SELECT FROM pg_constraint WHERE conrelid <> c.oid AND confrelid IN (SELECT c.oid UNION SELECT relid FROM pg_partition_tree(c.oid))),
       (SELECT count(*) FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE (indisunique OR indisexclusion) AND NOT i.relispartition
        AND indrelid = ANY(c.oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid)))), relname::text, has_table_privilege(c.oid, 'SELECT'),
       concat(current_setting('DateStyle'), current_setting('IntervalStyle'), current_setting('bytea_output'), current_setting('lc_monetary'))
FROM pg_class c LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p' LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum = ANY(conkey)
WHERE c.oid = $1::oid)";

}  // namespace

core::Result<Mirror> Mirror::describe(TableAddress address, pg::BlockingConnection& connection) {
  Mirror mirror{.address = std::move(address)};
  mirror.scope = mirror.address.table;
  FLEXI_TRY(mirror.definition.describe(mirror.address, connection));
  FLEXI_TRY(mirror.limits, read_value_limits(connection, mirror.definition.oid));
  FLEXI_TRY(const auto rows, connection.ask(kSelectMirror, {pg::number(mirror.definition.oid)}, kDescribeTimeout));
  if (rows.size() == 0) return core::not_found("the table has been dropped");
  for (int row = 0; row < rows.size() && !rows.is_null(row, 0); ++row)
    mirror.primary_key.emplace_back(rows.text(row, 0));
  mirror.primary_key_name = rows.text(0, 1);
  mirror.has_update_rules = rows.integer(0, 2) != 0;
  mirror.is_referenced = rows.integer(0, 3) != 0;
  mirror.unique_indexes = rows.integer(0, 4);
  mirror.is_readable = rows.integer(0, 6) != 0;
  mirror.output_settings = rows.text(0, 7);
  const auto& table = mirror.definition;
  mirror.name = pg::quoted_name(table.schema) + "." + pg::quoted_name(rows.text(0, 5));
  mirror.takes_copy = table.stores_rows() && !table.has_row_security;
  for (const auto& [name, column] : table.columns) mirror.takes_copy &= !column.is_structured() && !column.is_money();
  return mirror;
}

core::Result<void> Mirror::read_registry(pg::BlockingConnection& connection) {
  FLEXI_TRY(const auto registry, find_registry(connection));
  if (registry.empty()) return core::ok();
  const auto sql =
      "SELECT definition::json ->> 'document' FROM " + registry + " WHERE name = $1::text AND definition <> '{}'";
  FLEXI_TRY(const auto rows, connection.ask(sql, {pg::text(name)}, kDescribeTimeout));
  is_defined = rows.size() > 0;
  if (is_defined && definition.find(rows.text(0, 0))) document = rows.text(0, 0);
  return core::ok();
}

}  // namespace flexi::connectors::postgres
