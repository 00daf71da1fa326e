// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/kept_parts.hpp"

#include <algorithm>
#include <string>

#include "connectors/postgres/definition.hpp"
#include "connectors/postgres/migrations/kept_column.hpp"
#include "connectors/postgres/migrations/table_registry.hpp"
#include "tables/structure/ddl_tokens.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// @return whether all are gone
Result<bool> drop_users_of(const SchemaObject& column, ObjectWriter& writer) {
  for (const auto* dependent : column.dependents) {
    if (!pins_columns(*dependent)) continue;
    FLEXI_TRY(const auto refusal, writer.drop(*dependent));
    if (!refusal.empty()) return false;
  }
  return true;
}

std::string unquoted_last_name(const std::string& sql) {
  const auto tokens = tables::ddl_tokens(sql, "postgresql");
  return tokens.empty() ? "" : tokens.back().text;
}

}  // namespace

bool is_kept_table(const SchemaPair& pair, const SchemaObject& present) {
  if (present.kind != "tables" || pair.source.find(present.key()) || !pair.mirrored.contains(present.plain_name))
    return false;
  const auto& origin = pair.mirrored.at(present.plain_name).origin;  // other sources may write this database too
  return std::ranges::any_of(pair.mirrored, [&](auto& entry) {
    return entry.second.origin == origin && pair.options.tables.contains(entry.first);
  });
}

bool may_hide_relation(const SchemaPair& pair, const SchemaObject& kept_table) {
  const auto path = tables::ddl_tokens(pair.source.search_path, "postgresql");
  const auto schema = unquoted_last_name(kept_table.schema);
  const bool is_searched = std::ranges::any_of(path, [&](const tables::DdlToken& entry) {
    return entry.text == schema || (entry.text == "$user" && pair.roles.exists(kept_table.schema));
  });
  const auto name = kept_table.identity.substr(kept_table.schema.size());
  return is_searched && std::ranges::any_of(pair.source.objects, [&](const SchemaObject& wanted) {
           const bool is_relation = wanted.keyword.ends_with("TABLE") || wanted.keyword.ends_with("VIEW");
           return is_relation && wanted.schema != kept_table.schema && wanted.identity == wanted.schema + name;
         });
}

bool is_kept_column(const SchemaPair& pair, const SchemaObject& present) {
  if (present.kind != "columns" || pair.source.find(present.key())) return false;
  const auto* table = pair.moved_table(present);
  if (!table || table != present.subject || !pair.mirrored.contains(table->plain_name)) return false;
  const auto& entry = pair.mirrored.at(table->plain_name);
  if (entry.find(present.plain_name)) return false;  // a migration that is still to come may only rename it
  const auto number = present.id.substr(present.id.rfind('/') + 1);
  return find_object(entry, kKeptColumnKind, number) != nullptr;
}

ObjectList parents_of_extra_child(const SchemaPair& pair, const SchemaObject& present) {
  ObjectList parents;
  const bool is_partition = present.subject != nullptr;
  if (present.kind != "tables" || is_partition || pair.source.find(present.key())) return parents;
  for (const auto* used : present.uses)
    if (pair.moved_table(*used) == used) parents.push_back(used);
  return parents;
}

Result<bool> may_have_kept_columns(SchemaSession& session) {
  FLEXI_TRY(const auto registry, find_registry(session.connection()));
  if (registry.empty()) return false;
  FLEXI_TRY(const auto found, session.ask("SELECT FROM " + registry + " WHERE strpos(omitted, $1::text) > 0 LIMIT 1",
                                          {pg::text(kKeptColumnKind)}));
  return found.size() > 0;
}

Result<void> drop_kept_columns(SchemaPair& pair, ObjectWriter& writer) {
  for (const auto& present : pair.destination.objects) {
    if (!is_kept_column(pair, present)) continue;
    FLEXI_TRY(const bool is_unused, drop_users_of(present, writer));
    if (!is_unused) continue;
    FLEXI_TRY(pair.session.attempt("ALTER TABLE " + present.subject->identity + " DROP COLUMN " +
                                   pg::quoted_name(present.plain_name)));
  }
  return core::ok();
}

Result<void> detach_kept_children(SchemaPair& pair) {
  for (const auto& present : pair.destination.objects)
    for (const auto* parent : parents_of_extra_child(pair, present)) {
      if (!pair.mirrored.contains(present.plain_name)) continue;  // it is the user's
      FLEXI_TRY(pair.session.attempt("ALTER TABLE " + present.identity + " NO INHERIT " + parent->identity));
    }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
