// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/migrator.hpp"

#include <algorithm>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/detach_partition.hpp"
#include "connectors/postgres/migrations/generated_columns.hpp"
#include "connectors/postgres/migrations/table_groups.hpp"
#include "connectors/postgres/write/refusal.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;
using rows::Schema;
using tables::ControlEvent;

namespace {

/// Tables whose names differ at most in case; the exact one is first.
constexpr const char* kSelectNamesakes = R"(
SELECT relname::text, relkind = 'i' FROM pg_class WHERE relnamespace = to_regnamespace($1::text)
AND (relname = $2::text OR (lower(relname) = lower($2::text) AND relkind IN ('r', 'p') AND NOT relispartition)) ORDER BY relname <> $2::text)";

bool names_type(const std::string& message, const std::string& type) {
  const auto name = type.starts_with("character") ? type : type.substr(0, type.find_first_of("( ["));
  return message.contains(name);
}

bool is_missing_partition(const Schema& actual, const rows::NativeObject& object) {
  return object.kind == "partition" && find_object(actual, "partition_key") &&
         !find_object(actual, object.kind, object.name);
}

/// Those that can cause this error where another engine computes a value, as the catalog prints them.
std::string_view failing_operators(const std::string& sqlstate) {
  if (sqlstate == "22003") return "+-*";  // MySQL computes with 64 bits
  if (sqlstate == "22012") return "%/";   // a division by zero is NULL elsewhere
  return sqlstate == "22025" ? "~" : "";  // a pattern of LIKE ends with a backslash
}

/// The statements that remove what only the mirror has, and that may have caused this error.
std::string refusal_remedy(const MirroredTable& table, const Schema& actual, const std::string& sqlstate,
                           const std::string& message) {
  std::string sql;
  const auto add = [&sql](const std::string& statement) { sql.append(sql.empty() ? "" : "; ").append(statement); };
  for (const auto& kind : object_kinds())
    for (const auto& object : actual.objects)
      if (object.kind == kind.name && !sqlstate.empty() && kind.violations.find(sqlstate) != kind.violations.npos &&
          message.contains(object.name))
        add(object_statement(kind.drop, table.name, object));
  for (const auto& object : table.definition.objects)
    if (sqlstate == "23514" && is_missing_partition(actual, object))
      add("CREATE TABLE " + object.name + " PARTITION OF " + object.definition);
  if (table.definition.engine != "postgresql") return sql;
  const auto is_named = [&message](const rows::Column& column) { return names_type(message, column.native_type); };
  const bool names_one = std::ranges::any_of(actual.columns, is_named);
  for (const auto& column : table.definition.columns)
    if (const auto* own = actual.find(column.name);
        own && sqlstate.starts_with("22") && own->native_type != column.native_type && (!names_one || is_named(*own)))
      add("ALTER TABLE " + table.name + " ALTER " + quoted_name(column.name) + " TYPE " + column.native_type);
  return sql;
}

/// For another engine, whose types say nothing about those that the table should have.
std::string widening_remedy(const MirroredTable& table, const Schema& actual, const Obstacle& obstacle) {
  const auto* own = actual.find(obstacle.column);
  const auto* column = tables::find_in_any_case(table.definition, obstacle.column);
  if (!own || !column || !names_type(obstacle.reason, own->native_type)) return {};
  const auto name = quoted_name(own->name), start = "ALTER TABLE " + table.name + " ALTER " + name + " TYPE ";
  if (own->type == rows::Type::boolean && column->type == rows::Type::integer)
    return start + "integer USING " + name + "::integer";
  const bool is_too_narrow = obstacle.sqlstate == "22001" || obstacle.sqlstate == "22003";
  return is_too_narrow ? start + widest_postgres_type(*column) : "";
}

/// Whether the application defines the table differently in each engine, as it does for full-text search.
bool is_own_search_table(const MirroredTable& table, const Schema& actual) {
  return table.definition.engine != "postgresql" &&
         std::ranges::count(actual.columns, std::string_view("tsvector"), &rows::Column::native_type) > 0;
}

/// Those of a column that the source has dropped go with it.
void keep_planned_objects(Schema& wanted, const Schema& earlier) {
  for (const auto& object : earlier.objects) {
    if (!is_planned(object)) continue;
    const auto is_its_column = [&object](auto& column) { return quoted_name(column.name) == object.name; };
    const bool names_column = std::ranges::find(object_kinds(), object.kind, &ObjectKind::name)->names_column;
    if (!names_column || std::ranges::any_of(wanted.columns, is_its_column)) wanted.objects.push_back(object);
  }
}

/// The schema and the name of a table that has no namesake.
std::pair<std::string, std::string> default_name(const Schema& source, const Migrator::Context& context) {
  auto name = context.usual_name(source);
  if (context.options.lower_case) name.second = runtime::in_lower_case(name.second);
  return name;
}

void note_assumed_zone(DdlSession& session, const Schema& wanted) {
  for (const auto& column : wanted.columns)
    if (column.native_type.ends_with("with time zone") &&
        find_object(wanted, kProvisionalKind, quoted_name(column.name)))
      return session.findings.push_back({"time-zone-assumed"_code,
                                         "the source is a Django database, so its times are taken for UTC",
                                         "with USE_TZ = False, add --cast datetime=timestamp --restart"});
}

}  // namespace

Result<Migrator::Name> Migrator::choose_name(const Schema& source) {
  if (!context_.table.empty()) return Name(context_.schema, context_.table);
  const auto [schema, chosen] = default_name(source, context_);
  const auto prefix = quoted_name(schema) + ".";
  const bool wants_lower = context_.options.lower_case;
  const auto usual = context_.usual_name(source).second;
  FLEXI_TRY(const auto found, session_.ask(kSelectNamesakes, {pg::text(quoted_name(schema)), pg::text(usual)}));
  for (int row = 0; row < found.size(); ++row) {
    const std::string name(found.text(row, 0)), quoted = prefix + quoted_name(name);
    if (found.integer(row, 1) != 0) {  // in MySQL, an index and a table can have the same name
      FLEXI_TRY(source.engine == "mysql" ? rename_relation_aside(session_, prefix, name) : Result<std::string>(name));
      continue;
    }
    if (name == chosen && found.size() == 1) break;
    FLEXI_TRY(const auto entries, registry_.select("name = $1::text", {pg::text(quoted)}));
    if (std::ranges::count(entries, tables::owner_name(context_.action, source), &MirroredTable::flow) > 0)
      return Name(schema, name);
    if (!entries.empty() || wants_lower || found.size() > 1) continue;
    FLEXI_TRY(const bool has_rows, session_.is_true("EXISTS (SELECT FROM " + quoted + ")"));
    if (!has_rows || context_.clear.own != "auto") return Name(schema, name);
    session_.findings.push_back({"table-name-similar"_code,
                                 quoted + " has rows, so " + quoted_name(chosen) + " is created beside it"});
  }
  return Name(schema, chosen);
}

Result<Schema> Migrator::wanted_definition(const ControlEvent& event, const Name& name, const MirroredTable* stored,
                                           bool exists) {
  const auto& source = event.definition;
  const bool is_native = source.engine == "postgresql", is_snapshot = event.kind == ControlEvent::Kind::snapshot;
  // PostgreSQL's own objects name their schemas.
  const bool is_renamed = !context_.table.empty() || (is_native && context_.has_own_schema());
  if (is_native && context_.options.lower_case && context_.table.empty())
    return drivers::lasting_error(
        "between PostgreSQL databases, names are copied as they are: remove --lower-case (the option lower_case)");
  const bool has_statements = source.engine == "mysql" || source.engine == "sqlite";
  tables::TableStyle style{.is_whole = !exists && has_statements && !is_renamed && !context_.clear.never_clears(),
                           .is_adopted = exists,
                           .lower_case = context_.options.lower_case,
                           .has_nearest_types = !exists && !is_native};
  if (stored && exists) style = style_of(*stored);
  if ((is_snapshot || !exists) && !context_.options.cast.empty()) style.cast = context_.options.cast;
  FLEXI_TRY(auto wanted, translate(source, name, is_renamed, style));
  if (stored && exists && style.is_whole && !is_snapshot) keep_planned_objects(wanted, stored->definition);
  note_assumed_zone(session_, wanted);
  return wanted;
}

void Migrator::Context::note_name(const Schema& source, const std::string& name) {
  const auto key = tables::display_name(source.schema, source.table);
  if (name == usual_name(source).second) other_names.erase(key);
  else other_names[key] = name;
}

Result<void> Migrator::apply(const ControlEvent& event) {
  return event.kind == ControlEvent::Kind::settled ? settle(event.definition) : define(event);
}

Result<MirroredTable> Migrator::new_table(const ControlEvent& event) {
  const auto& source = event.definition;
  const auto name = default_name(source, context_);
  FLEXI_TRY(auto wanted, wanted_definition(event, name, /*stored=*/nullptr, /*exists=*/false));
  context_.note_name(source, name.second);
  return MirroredTable{.name = quoted_name(name.first) + "." + quoted_name(name.second),
                       .flow = tables::owner_name(context_.action, source),
                       .is_owner = true,
                       .definition = std::move(wanted)};
}

Result<void> Migrator::apply_all(std::span<const ControlEvent> events) {
  if (events.size() > 1 && !context_.clear.never_clears()) {
    std::vector<MirroredTable> group;
    for (const auto& event : events) {
      FLEXI_TRY(auto table, new_table(event));
      group.push_back(std::move(table));
    }
    context_.refused_statements.clear();
    FLEXI_TRY(const bool is_created, create_table_group(session_, registry_, group));
    if (is_created) return core::ok();
  }
  for (const auto& event : events) {
    FLEXI_TRY(apply(event));
  }
  return core::ok();
}

Result<MirroredTable> Migrator::find(const std::string& name) {
  FLEXI_TRY(auto found, registry_.select("name = $1::text AND starts_with(flow, $2::text)",
                                         {pg::text(name), pg::text(context_.action + " of ")}));
  return found.empty() ? MirroredTable{.name = name, .flow = context_.action + " of " + name}
                       : std::move(found.front());
}

bool Migrator::is_in_own_schema(const MirroredTable& table) const {
  return !context_.table.empty() || is_in_schema(table.name, context_.usual_name(table.definition).first);
}

bool Migrator::is_own(const MirroredTable& table, const Schema& sibling) const {
  return table.definition.origin == sibling.origin && is_in_own_schema(table) &&
         table.flow == tables::owner_name(context_.action, table.definition);
}

Result<bool> Migrator::claim(MirroredTable& table, const std::string& scope) {
  FLEXI_TRY(auto ownership, registry_.ownership(table.name, table.flow));
  FLEXI_TRY(const bool has_rows, session_.is_true("EXISTS (SELECT FROM " + scope + ")"));
  FLEXI_TRY(const bool clears, tables::claim_table(table.name, table.flow, !has_rows, context_.clear, ownership));
  table.is_owner = ownership.owner == table.flow;
  return clears || (!has_rows && table.is_owner && ownership.other_writer.empty());
}

Result<void> Migrator::follow_rename(MirroredTable& table, const Schema& wanted) {
  const auto* id = find_object(wanted, "id");
  if (!id || !context_.table.empty()) return core::ok();
  FLEXI_TRY(auto candidates,
            registry_.select("is_owner AND strpos(definition, $1::text) > 0 AND to_regclass(name) IS NOT NULL",
                             {pg::text(R"(["id","",")" + id->definition + '"')}));
  for (auto& former : candidates) {
    FLEXI_TRY(const auto ownership, registry_.ownership(former.name, former.flow));
    if (!is_own(former, wanted) || !ownership.other_writer.empty()) continue;
    const auto [schema, name] = context_.usual_name(wanted);
    const auto moved = quoted_name(schema) + "." + quoted_name(context_.usual_name(former.definition).second);
    FLEXI_TRY(former.name == moved ? core::ok()
                                   : session_.run("ALTER TABLE " + former.name + " SET SCHEMA " + quoted_name(schema)));
    FLEXI_TRY(moved == table.name ? core::ok()
                                  : session_.run("ALTER TABLE " + moved + " RENAME TO " + quoted_name(name)));
    FLEXI_TRY(registry_.forget(former.name));
    table = {.name = table.name,
             .flow = table.flow,
             .is_owner = true,
             .definition = std::move(former.definition),
             .omitted = std::move(former.omitted)};
    return registry_.store(table);
  }
  return core::ok();
}

Result<void> Migrator::follow_detach(const std::string& name, const Schema& wanted) {
  FLEXI_TRY(const bool is_partition,
            session_.is_true("EXISTS (SELECT FROM pg_class WHERE oid = to_regclass($1::text) AND relispartition)",
                             {pg::text(name)}));
  if (!is_partition || !context_.table.empty()) return core::ok();
  FLEXI_TRY(auto roots, registry_.select("is_owner AND to_regclass(name) = pg_partition_root($1::text::regclass)",
                                         {pg::text(name)}));
  if (roots.empty() || !is_own(roots.front(), wanted)) return core::ok();
  FLEXI_TRY(const bool clears, claim(roots.front(), roots.front().name));
  FLEXI_TRY(clears ? clear_table(session_, name) : core::ok());
  return detach_partition(session_, registry_, roots.front(), name, context_.action);
}

Result<void> Migrator::define(const ControlEvent& event) {
  using Rows = TableMigration::Rows;
  const auto& source = event.definition;
  FLEXI_TRY(reinstate());
  FLEXI_TRY(const auto name, choose_name(source));
  context_.refused_statements.clear();
  context_.note_name(source, name.second);
  MirroredTable table{.name = quoted_name(name.first) + "." + quoted_name(name.second),
                      .flow = tables::owner_name(context_.action, source)};
  const auto select_stored = [&] {
    return registry_.select("name = $1::text AND flow = $2::text", {pg::text(table.name), pg::text(table.flow)});
  };
  FLEXI_TRY(auto stored, select_stored());
  if (stored.empty()) {
    FLEXI_TRY(follow_detach(table.name, source));
    FLEXI_TRY(stored, select_stored());
  }
  FLEXI_TRY(auto actual, session_.describe(table.name));
  FLEXI_TRY(auto wanted,
            wanted_definition(event, name, stored.empty() ? nullptr : &stored.front(), actual.has_value()));
  FLEXI_TRY(create_prerequisites(session_, wanted));
  FLEXI_TRY(omit_refused_columns(session_, quoted_name(name.first), table.name, wanted, actual));
  if (actual && !stored.empty()) table = std::move(stored.front());
  if (!actual) {
    if (event.kind == ControlEvent::Kind::alter && !stored.empty())
      return drivers::lasting_error(
          table.name +
          " was dropped or renamed on the mirror. Changes wait until it is back; --restart copies all tables again");
    FLEXI_TRY(stored.empty() ? core::ok() : registry_.unsettle_all());  // the foreign keys to it were dropped too
    FLEXI_TRY(registry_.forget(table.name));
    FLEXI_TRY(follow_rename(table, wanted));
    FLEXI_TRY(actual, session_.describe(table.name));
  }

  TableMigration migration(session_, registry_, table, actual.value_or(Schema()));
  FLEXI_TRY(!actual                           ? migration.create(wanted)
            : table.definition.engine.empty() ? migration.adopt(wanted)
                                              : core::ok());
  auto rows = Rows::current;
  if (!actual || event.kind == ControlEvent::Kind::snapshot) {
    FLEXI_TRY(const bool clears, claim(table, migration.scope()));
    rows = clears ? Rows::cleared : Rows::kept;
  }
  if (actual && rows == Rows::kept && !stored.empty()) {
    FLEXI_TRY(const bool has_rows, session_.is_true("EXISTS (SELECT FROM " + migration.scope() + ")"));
    if (has_rows && wanted.key.empty())
      return drivers::lasting_error(
          table.name +
          " has rows, which a new snapshot without a key would duplicate. Changes wait until you run: TRUNCATE " +
          migration.scope());
    if (has_rows)
      session_.findings
          .push_back({"table-not-empty"_code,
                      table.name +
                          " is not cleared for its new snapshot, so it may keep rows that the source has deleted"});
  }
  FLEXI_TRY(actual ? migration.migrate(wanted, rows, context_.action) : core::ok());
  FLEXI_TRY(rows == Rows::cleared && gets_key_after_rows(wanted) ? core::ok() : migration.create_key());
  table.is_settled = false;
  return registry_.store(table);
}

Result<void> Migrator::truncate(const std::string& name) {
  FLEXI_TRY(auto table, find(name));
  FLEXI_TRY(auto actual, session_.describe(name));
  TableMigration migration(session_, registry_, table, std::move(actual).value_or(Schema()));
  FLEXI_TRY(const bool clears, claim(table, migration.scope()));
  FLEXI_TRY(clears ? clear_table(session_, migration.scope()) : core::ok());
  return registry_.store(table);
}

Result<void> Migrator::widen(const Obstacle& obstacle, const Schema& actual, const core::Error& refusal) {
  FLEXI_TRY(auto entries, registry_.select("name = $1::text", {pg::text(obstacle.table)}));
  for (auto& entry : entries)
    if (find_object(entry.definition, kProvisionalKind, quoted_name(obstacle.column)))
      return TableMigration(session_, registry_, entry, actual).widen(obstacle.column, refusal);
  return refusal;
}

Result<void> Migrator::repair(const Obstacle& obstacle, core::Error refusal) {
  const auto &name = obstacle.table, &sqlstate = obstacle.sqlstate, &reason = obstacle.reason;
  FLEXI_TRY(auto table, find(name));
  FLEXI_TRY(const auto actual, session_.describe(name));
  if (!actual) return refusal;
  TableMigration migration(session_, registry_, table, *actual);
  if (sqlstate == Obstacle::kMisfit) return widen(obstacle, *actual, refusal);
  if (sqlstate == Obstacle::kNewLabel) return migration.admit_label(obstacle.column, reason, refusal);
  if (sqlstate == "42P10") {
    FLEXI_TRY(migration.create_key());
    FLEXI_TRY(const auto altered, session_.describe(name));
    return altered == actual ? Result<void>(refusal) : core::ok();
  }
  // The error names the object, unless that belongs to a partition or a domain.
  const auto is_named = [&reason](auto& object) {
    return !object.name.empty() &&
           reason.find(object.name.starts_with('"') ? object.name : quoted_name(object.name)) != std::string::npos;
  };
  const bool names_one = sqlstate != "23502" && std::ranges::any_of(actual->objects, is_named);
  FLEXI_TRY(const bool has_dropped, migration.drop_objects([&](auto& kind, auto& object) {
    if (const auto operators = failing_operators(sqlstate); !operators.empty() && style_of(table).is_whole)
      return (kind.name == "check" || kind.name.ends_with("index")) &&
             object.definition.find_first_of(operators) != std::string::npos;
    return !sqlstate.empty() && kind.violations.find(sqlstate) != kind.violations.npos &&
           (!(names_one || kind.names_column) || is_named(object));
  }));
  if (has_dropped) {
    session_.findings
        .push_back({"constraint-deferred"_code,
                    name + " lacks a constraint until the mirror has caught up, because it refused a change (" +
                        refusal.detail + ")"});
    return core::ok();
  }
  if ((sqlstate == "42601" || sqlstate == "23502") && is_own_search_table(table, *actual)) {
    refusal.message +=
        ". Changes wait until the table accepts it. If it is the application's search index, add --exclude " +
        table.definition.table + " --restart, and let the application rebuild it";
    return refusal;
  }
  auto remedy = refusal_remedy(table, *actual, sqlstate, reason);
  if (remedy.empty()) remedy = widening_remedy(table, *actual, obstacle);
  const auto is_missing = [&](auto& object) { return is_missing_partition(*actual, object); };
  if (sqlstate == "23514" && std::ranges::any_of(table.definition.objects, is_missing))
    refusal.message += ". If a restore has left a partition detached, use ATTACH PARTITION instead of creating it";
  refusal.message +=
      remedy.empty() ? ". Changes wait until the table accepts it" : ". Changes wait until you run: " + remedy;
  if (const auto advice = nul_advice(sqlstate, reason); !advice.empty()) refusal.message += advice;
  else if (remedy.empty() && sqlstate.starts_with("22"))
    refusal.message += std::string(". If it never can, correct the source's rows or the steps that change them") +
                       (sqlstate == "22008" ? " (for MySQL's zero dates, add zero_dates=null to its address)" : "") +
                       ", and use --restart";
  return refusal;
}

}  // namespace flexi::connectors::postgres
