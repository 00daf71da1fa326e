// SPDX-License-Identifier: Apache-2.0
// The part of Migrator that applies `settled` events.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/existing_tables.hpp"
#include "connectors/postgres/migrations/generated_keys.hpp"
#include "connectors/postgres/migrations/migrator.hpp"
#include "connectors/postgres/migrations/table_groups.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;
using rows::Schema;

namespace {

/// Other engines have no schemas. The index of a primary key keeps its name for itself.
constexpr const char* kSelectRelationNames = R"(
SELECT lower(c.relname)::text, coalesce(t.relname::text, '') FROM pg_class c
LEFT JOIN pg_index ON indexrelid = c.oid AND NOT indisprimary LEFT JOIN pg_class t ON t.oid = indrelid WHERE c.relnamespace = to_regnamespace($1::text))";

bool lacks_object(const MirroredTable& table, const Schema& actual, const rows::NativeObject& object) {
  return !find_object(actual, object.kind, object.name) && !find_object(table.omitted, object.kind, object.name);
}

Result<Schema> describe_mirror(DdlSession& session, const MirroredTable& table) {
  FLEXI_TRY(auto described, session.describe(table.name));
  auto actual = std::move(described).value_or(Schema());
  actual.table = plain_name(table.name);
  return actual;
}

Result<std::vector<Schema>> describe_mirrors(DdlSession& session, const std::vector<MirroredTable>& group) {
  FLEXI_TRY(auto described, describe_table_group(session, group));
  for (std::size_t i = 0; i < group.size(); ++i) described[i].table = plain_name(group[i].name);
  return described;
}

/// A child needs even the columns that its parent has only on the mirror.
Result<void> add_parent_columns(DdlSession& session, const std::string& child, const std::string& parent) {
  FLEXI_TRY(const auto definition, session.describe(parent));
  for (const auto& column : definition.value_or(Schema()).columns) {
    FLEXI_TRY(session.attempt("ALTER TABLE " + child + " ADD IF NOT EXISTS " + quoted_name(column.name) + " " +
                              column.native_type));
  }
  return core::ok();
}

/// For the registry: the source has dropped the table.
std::string dropped_condition(const rows::NativeObject& existing_tables) {
  return R"(substring(definition FROM '[[]"id","","([0-9]+)["]')::oid <> ALL()" +
         quoted_literal(existing_tables.definition) + "::oid[])";
}

}  // namespace

Result<std::vector<MirroredTable>> Migrator::select_own(const Schema& settled, const std::string& condition) {
  FLEXI_TRY(auto found,
            registry_.select(condition + " AND starts_with(flow, $1::text) AND to_regclass(name) IS NOT NULL",
                             {pg::text(context_.action + " of ")}));
  std::erase_if(found, [&](auto& table) {
    return (!settled.origin.empty() && table.definition.origin != settled.origin) || !is_in_own_schema(table);
  });
  return found;
}

Result<Migrator::NextKeys> Migrator::follow_statements(const Schema& settled) {
  std::string flows = "NULL";
  for (const auto& object : settled.objects)
    if (object.kind == tables::kNextKeyKind)
      flows +=
          ", " + quoted_literal(tables::owner_name(context_.action, {.origin = settled.origin, .table = object.name}));
  FLEXI_TRY(const auto named,
            select_own(settled, "(flow IN (" + flows + ") OR strpos(omitted, '[\"" + kOwnSequenceKind + "\",') > 0)"));
  NextKeys next_keys;
  for (const auto& table : named) {
    const auto* key = find_object(settled, tables::kNextKeyKind, table.definition.table);
    next_keys[table.name] = key ? std::strtoull(key->definition.c_str(), nullptr, 10) : 0;
    const auto* statement = find_object(settled, tables::kStatementKind, table.definition.table);
    if (!statement || !(style_of(table).is_whole || follows_declarations(table))) continue;
    FLEXI_TRY(auto source, original_of(table.definition));
    if (tables::object_text(source, tables::kStatementKind) == statement->definition) continue;
    tables::set_object(source, *statement);
    FLEXI_TRY(define({.kind = tables::ControlEvent::Kind::alter, .definition = std::move(source)}));
  }
  return next_keys;
}

Result<tables::Neighbours> Migrator::find_neighbours(const std::vector<MirroredTable>& all) {
  tables::Neighbours neighbours;
  const auto schema = quoted_name(context_.usual_name({}).first);
  FLEXI_TRY(const auto names, session_.ask(kSelectRelationNames, {pg::text(schema)}));
  for (int row = 0; row < names.size(); ++row) neighbours.names.emplace(names.text(row, 0), names.text(row, 1));
  for (const auto& table : all) {
    auto& parent = neighbours.parents[table.definition.table];
    parent = {.sql = table.name, .definition = table.definition};
    if (table.omitted.columns.empty()) continue;
    FLEXI_TRY(auto actual, describe_mirror(session_, table));
    parent.definition.columns = std::move(actual.columns);
  }
  return neighbours;
}

Result<void> Migrator::plan_objects(const Schema& settled) {
  FLEXI_TRY(const auto unplanned,
            select_own(settled, "strpos(definition, '[\"" + std::string(kUnplannedKind) + "\",') > 0"));
  if (unplanned.empty()) return core::ok();
  FLEXI_TRY(reinstate());
  FLEXI_TRY(auto all, select_own(settled, "true"));
  FLEXI_TRY(auto neighbours, find_neighbours(all));
  std::erase_if(all, [](const MirroredTable& table) {
    return !find_object(table.definition, kUnplannedKind) &&
           !tables::awaits_parent(tables::stored_omissions(table.definition));
  });
  FLEXI_TRY(const auto described, describe_mirrors(session_, all));
  bool has_dropped = false;  // which may have dropped another table's foreign key
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto& table = all[i];
    FLEXI_TRY(const auto actual, has_dropped ? describe_mirror(session_, table) : Result<Schema>(described[i]));
    auto wanted = table.definition;
    FLEXI_TRY(const auto omissions, set_planned_objects(session_, wanted, table.name, actual, neighbours));
    tables::store_omissions(wanted, omissions);
    const auto is_outdated = [&](auto&, auto& object) {
      return std::ranges::count(wanted.objects, *find_object(table.definition, object.kind, object.name)) == 0;
    };
    FLEXI_TRY(const bool drops, TableMigration(session_, registry_, table, actual).drop_objects(is_outdated));
    has_dropped |= drops;
    table.definition = std::move(wanted);
    table.is_settled = false;
  }
  return registry_.store_all(all);
}

Result<void> Migrator::add_suspended_keys(std::vector<Unsettled>& unsettled) {
  if (!session_.suspend || unsettled.empty()) return core::ok();
  FLEXI_TRY(auto keys, suspensions().dropped_keys());
  for (auto& each : unsettled)
    for (const auto& name : keys[each.table.name]) each.actual.objects.push_back({"foreign_key", name, ""});
  return core::ok();
}

Result<void> Migrator::build_large_indexes(std::vector<Unsettled>& unsettled) {
  std::map<std::string, MissingIndexes> missing;
  for (const auto& [table, actual, omissions] : unsettled)
    for (const auto& object : table.definition.objects) {
      const bool is_constraint = object.kind == "primary_key" || object.kind == "unique";
      if (!(is_constraint || object.kind == "index" || object.kind == "unique_index") ||
          !lacks_object(table, actual, object))
        continue;
      const auto sql = object_statement(std::ranges::find(object_kinds(), object.kind, &ObjectKind::name)->create,
                                        table.name, object);
      if (context_.refused_statements.contains(sql)) continue;
      if (is_constraint) missing[table.name].keys.push_back({.constraint = object, .sql = sql});
      else missing[table.name].indexes.push_back(sql);
    }
  FLEXI_TRY(const auto built, build_indexes(session_, context_.jobs, missing));
  for (auto& each : unsettled) {
    if (!built.contains(each.table.name)) continue;
    FLEXI_TRY(each.actual, describe_mirror(session_, each.table));
  }
  return core::ok();
}

Result<void> Migrator::create_missing(Unsettled& unsettled, const ObjectKind& kind) {
  auto& [table, actual, omissions] = unsettled;
  for (const auto& object : table.definition.objects) {
    if (object.kind != kind.name || !lacks_object(table, actual, object)) continue;
    const auto sql = object_statement(kind.create, table.name, object);
    if (!context_.refused_statements.contains(sql)) {
      FLEXI_TRY(kind.name == "parent" ? add_parent_columns(session_, table.name, object.name) : core::ok());
      const bool would_refuse =
          (kind.name == "foreign_key" || kind.name == "on_update") && !context_.ignores_foreign_keys;
      FLEXI_TRY(const auto reason,
                would_refuse
                    ? std::string("it could refuse or alter changes, because session_replication_role is not replica")
                    : session_.attempt(sql));
      // It has come with a parent, or with another table of its domain.
      if (reason.empty() || (!would_refuse && session_.refused_state() == "42710")) continue;
      context_.refused_statements.insert(sql);
      session_.findings.push_back({"definition-incomplete"_code,
                                   table.name + " lacks part of its definition (" + reason + ")",
                                   "To add it before a cut-over, run: " + sql});
    }
    omissions.push_back({tables::kRefusedKind, actual.table + "." + plain_name(object.name), sql});
    table.is_settled = false;
  }
  return core::ok();
}

Result<std::set<std::string>> Migrator::settle_dropped_tables(const Schema& settled) {
  std::set<std::string> names;
  const auto* existing = find_object(settled, kExistingTablesKind);
  if (!existing) return names;
  FLEXI_TRY(auto dropped, select_own(settled, dropped_condition(*existing)));
  for (auto& table : dropped) {
    names.insert(table.name);
    if (table.is_settled) continue;
    table.is_settled = true;
    FLEXI_TRY(registry_.store(table));
  }
  return names;
}

Result<void> Migrator::settle(const Schema& settled) {
  const bool is_native = settled.engine == "postgresql";
  const bool has_sequences = is_native && context_.table.empty() && !context_.has_own_schema();
  FLEXI_TRY(auto next_keys, follow_statements(settled));
  FLEXI_TRY(is_native ? core::ok() : plan_objects(settled));
  FLEXI_TRY(const auto dropped, settle_dropped_tables(settled));
  FLEXI_TRY(auto found, select_own(settled, "NOT is_settled"));
  FLEXI_TRY(auto described, describe_mirrors(session_, found));
  std::vector<Unsettled> unsettled;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (!is_native) next_keys.try_emplace(found[i].name, 0);
    found[i].is_settled = true;
    unsettled.push_back({std::move(found[i]), std::move(described[i])});
  }
  FLEXI_TRY(build_large_indexes(unsettled));
  FLEXI_TRY(add_suspended_keys(unsettled));
  FLEXI_TRY(has_sequences ? create_prerequisites(session_, settled) : core::ok());
  if (context_.table.empty()) {
    FLEXI_TRY(copy_sequence_states(session_, settled, context_.usual_name({}).first, context_.options.lower_case));
  }
  for (const auto& kind : object_kinds()) {
    ObjectGroup group(kind, context_.refused_statements, context_.ignores_foreign_keys);
    for (auto& each : unsettled) group.add(each.table, each.actual);
    FLEXI_TRY(group.create(session_));
    for (auto& each : unsettled) {
      FLEXI_TRY(create_missing(each, kind));
    }
  }
  FLEXI_TRY(context_.has_restored ? core::ok() : suspensions().restore(context_.action, dropped));
  context_.has_restored = true;
  std::vector<MirroredTable> entries;
  for (auto& [table, actual, omissions] : unsettled) {
    tables::store_omissions(table.omitted, omissions);
    entries.push_back(std::move(table));
  }
  FLEXI_TRY(registry_.store_all(entries));
  FLEXI_TRY(has_sequences ? set_sequences(session_, registry_.table(), settled, context_.clear.own == "no")
                          : core::ok());
  return advance_generated_keys(session_, next_keys);
}

}  // namespace flexi::connectors::postgres
