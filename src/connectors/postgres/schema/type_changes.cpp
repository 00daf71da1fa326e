// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/type_changes.hpp"

#include <algorithm>
#include <string>

#include "connectors/postgres/definition.hpp"
#include "tables/structure/mirror_options.hpp"
#include "tables/write/masked_columns.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSelectTypeChangeBlocker = R"(
SELECT FROM pg_class WHERE relname = 'flexiconnect_tables' AND (
  EXISTS (SELECT FROM pg_class WHERE relkind = 'c' OR relforcerowsecurity) OR EXISTS (
    SELECT FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND refobjid >= 16384
    AND classid IN ('pg_rewrite'::regclass, 'pg_policy'::regclass, 'pg_trigger'::regclass, 'pg_proc'::regclass))))";

/// The source's column that the mirror takes for this one of its registry.
const SchemaObject* source_column(const SchemaObject& wanted_table, const rows::Schema& entry,
                                  const rows::Column& earlier) {
  const auto* id = find_object(entry, "id");
  const bool is_same_table = id && wanted_table.id.ends_with("/" + id->definition + "/0");
  for (const auto* part : wanted_table.dependents) {
    if (part->kind != "columns" || part->subject != &wanted_table) continue;
    if (is_same_table ? part->id.ends_with("/" + std::to_string(earlier.number)) : part->plain_name == earlier.name)
      return part;
  }
  return nullptr;
}

/// Empty: the column keeps its type.
Result<std::string> next_column_type(const SchemaPair& pair, const SchemaObject& present) {
  const auto* table = pair.moved_table(present);
  if (!table || !pair.mirrored.contains(table->plain_name)) return std::string();
  const auto& entry = pair.mirrored.at(table->plain_name);
  const auto* earlier = entry.find(present.plain_name);
  const auto* wanted_table = pair.source.find(table->key());
  const auto* wanted = earlier && wanted_table ? source_column(*wanted_table, entry, *earlier) : nullptr;
  if (!wanted || wanted->definition == present.definition || wanted->definition == earlier->native_type)
    return std::string();
  // A cast or a mask may explain the difference.
  rows::Schema now{.engine = entry.engine, .schema = entry.schema, .table = entry.table, .columns = {*earlier}};
  now.columns.front().native_type = wanted->definition;
  FLEXI_TRY(const auto casts, tables::Cast::parse(tables::TableStyle::stored_in(entry).cast));
  if (!tables::cast_type(casts, now, now.columns.front()).empty()) return std::string();
  tables::widen_masked_columns(now, {{"*", {earlier->name}}}, tables::MaskRoom::unlimited);
  return now.columns.front().native_type == earlier->native_type ? std::string() : wanted->definition;
}

Result<void> check_composite_type(const SchemaPair& pair, const SchemaObject& present) {
  const auto* wanted = pair.source.find(present.key());
  if (!wanted || !wanted->definition.starts_with("CREATE TYPE " + wanted->identity + " AS (")) return core::ok();
  // The mirror does not copy the collations of fields.
  if (wanted->definition.contains(" COLLATE ")) return core::ok();
  if (wanted->definition == present.definition || !pair.is_column_type(*wanted)) return core::ok();
  return core::conflict("the type " + present.name +
                        " has other fields than on the source. No table was changed. Repeat its ALTER TYPE on the "
                        "destination, so that it is: " +
                        wanted->definition);
}

}  // namespace

Result<bool> may_block_type_changes(SchemaSession& session) {
  FLEXI_TRY(const auto found, session.ask(kSelectTypeChangeBlocker));
  return found.size() > 0;
}

Result<void> make_way_for_type_changes(SchemaPair& pair, ObjectWriter& writer) {
  for (const auto& present : pair.destination.objects) {
    FLEXI_TRY(present.kind == "types" ? check_composite_type(pair, present) : core::ok());
    if (present.kind != "columns") continue;
    FLEXI_TRY(const auto type, next_column_type(pair, present));
    for (const auto* dependent : present.dependents) {
      if (type.empty() || !pins_columns(*dependent)) continue;
      FLEXI_TRY(const auto refusal, writer.drop(*dependent));
      if (!refusal.empty())
        return core::conflict(
            "the column " + present.name + " cannot become " + type + ": " + refusal +
            ". No table was changed. Drop what uses the column on the destination, and run this again");
    }
  }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
