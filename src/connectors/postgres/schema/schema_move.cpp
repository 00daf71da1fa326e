// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/schema_move.hpp"

#include "connectors/postgres/schema/access_repairs.hpp"
#include "connectors/postgres/schema/extension_rows.hpp"
#include "connectors/postgres/schema/grants.hpp"
#include "connectors/postgres/schema/kept_parts.hpp"
#include "connectors/postgres/schema/object_writer.hpp"
#include "connectors/postgres/schema/review.hpp"
#include "connectors/postgres/schema/type_changes.hpp"
#include "connectors/postgres/schema/view_refresh.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSelectMirrorBlockers = R"(
SELECT FROM pg_class WHERE relforcerowsecurity UNION ALL SELECT FROM pg_trigger WHERE tgenabled IN ('A', 'R') UNION ALL
SELECT FROM pg_rewrite WHERE ev_enabled IN ('A', 'R') UNION ALL
SELECT FROM pg_class WHERE oid >= 16384 AND NOT relacl @> (acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))[1] LIMIT 1)";

Result<bool> may_have_blockers(SchemaSession& session) {
  FLEXI_TRY(const auto found, session.ask(kSelectMirrorBlockers));
  return found.size() > 0;
}

/// Saves reading both catalogs while the application is down.
Result<bool> ask_destination(const SchemaMoveOptions& options, Result<bool> (*question)(SchemaSession&)) {
  FLEXI_TRY(auto session, SchemaSession::open(options.destination, options.is_cancelled));
  return question(session);
}

bool blocks_mirror(const SchemaPair& pair, const SchemaObject& present) {
  if (!pair.moved_table(present)) return false;
  if (present.kind == "forced row-level security") return pair.roles.is_ordinary(pair.roles.current());
  if (present.kind == kOwnerRevocationKind) return !pair.destination.superusers.contains(pair.roles.current());
  return present.state.contains(" ENABLE ALWAYS ") || present.state.contains(" ENABLE REPLICA ");
}

Result<void> drop_mirror_blockers(SchemaPair& pair, ObjectWriter& writer) {
  for (const auto& present : pair.destination.objects) {
    if (!pair.is_ours(present) || !blocks_mirror(pair, present)) continue;
    FLEXI_TRY(writer.drop(present));  // if it stays, the mirror names it
  }
  return core::ok();
}

bool has_pending_objects(const SchemaPair& pair) {
  return std::ranges::any_of(pair.created.entries, [](auto& entry) { return entry.second.is_pending(); });
}

bool moves_grants(const SchemaMoveOptions& options) {
  return options.is_whole && !options.is_silenced("grants-differ"_code);
}

ObjectSet readers_of(const DatabaseSchema& schema, const std::set<std::string>& names) {
  ObjectSet readers;
  for (const auto& object : schema.objects)
    if (object.kind == "tables" && names.contains(object.plain_name)) add_with_dependents(object, readers);
  return readers;
}

/// @param recorded the state before the objects were written
std::vector<std::string> outdated_views(const SchemaPair& pair, const CreatedObjects& recorded) {
  const auto& options = pair.options;
  if (options.is_silenced("view-not-refreshed"_code)) return {};
  const auto readers = readers_of(pair.destination, options.tables);
  ObjectSet views;
  for (const auto& present : pair.destination.objects) {
    if (present.kind != "materialized views" || !(options.is_whole || recorded.is_pending(present.key()))) continue;
    const auto* wanted = pair.source.find(present.key());
    const bool is_stale = present.is_populated && readers.contains(&present);
    if (is_stale || (wanted && wanted->is_populated && !pair.is_excluded(*wanted))) views.insert(&present);
  }
  return materialized_views_in(views);
}

/// @return the materialized views that need a refresh
Result<std::vector<std::string>> write_after_rows(const SchemaMoveOptions& options, Refusals& refusals) {
  FLEXI_TRY(auto pair, SchemaPair::open(options, SchemaPair::Access::write));
  const auto recorded = pair.created;
  ObjectWriter writer(pair, refusals);
  const bool detaches_children = options.is_whole && !options.is_silenced("definition-differs"_code);
  FLEXI_TRY(detaches_children ? detach_kept_children(pair) : core::ok());
  FLEXI_TRY(writer.write(ObjectWriter::Stage::after_rows));
  if (moves_grants(options)) {
    FLEXI_TRY(revoke_grants(pair, writer.new_objects()));
    FLEXI_TRY(give_grants(pair, refusals));
    FLEXI_TRY(repair_access(pair));
  }
  FLEXI_TRY(pair.commit());
  return outdated_views(pair, recorded);
}

Result<std::vector<std::string>> find_views_of(const TableAddress& database, const std::set<std::string>& names,
                                               const std::function<bool()>& is_cancelled) {
  FLEXI_TRY(auto session, SchemaSession::open(database, is_cancelled));
  FLEXI_TRY(const auto any, session.ask("SELECT FROM pg_class WHERE relkind = 'm' LIMIT 1"));
  if (any.size() == 0) return std::vector<std::string>();
  FLEXI_TRY(const auto schema, DatabaseSchema::read(session));
  return materialized_views_in(readers_of(schema, names));
}

}  // namespace

Result<bool> SchemaMove::has_work(const TableAddress& destination, const std::function<bool()>& is_cancelled) {
  FLEXI_TRY(auto session, SchemaSession::open(destination, is_cancelled));
  FLEXI_TRY(const bool may_block, may_block_type_changes(session));
  if (may_block) return true;
  FLEXI_TRY(const bool has_blockers, may_have_blockers(session));
  if (has_blockers) return true;
  return CreatedObjects::has_pending(session);
}

Result<void> SchemaMove::prepare(const std::function<bool(const tables::Review&)>& approve) {
  FLEXI_TRY(auto pair, SchemaPair::open(options_, SchemaPair::Access::write));
  ObjectWriter writer(pair, refusals_);
  FLEXI_TRY(options_.is_whole ? writer.write(ObjectWriter::Stage::before_rows) : core::ok());
  if (moves_grants(options_)) {
    FLEXI_TRY(revoke_grants(pair, writer.new_objects()));
    FLEXI_TRY(suspend_default_privileges(pair));
  }
  tables::Review forecast;
  if (options_.is_whole) {
    FLEXI_TRY(forecast, review_schemas(pair, refusals_, Outlook::complete));
  }
  FLEXI_TRY(make_way_for_type_changes(pair, writer));
  FLEXI_TRY(drop_mirror_blockers(pair, writer));
  has_dropped_objects_ = has_pending_objects(pair);
  return approve(forecast) ? pair.commit() : core::ok();
}

Result<void> SchemaMove::drop_kept_columns() {
  if (!options_.is_whole || options_.is_silenced("column-kept"_code)) return core::ok();
  FLEXI_TRY(const bool is_needed, ask_destination(options_, may_have_kept_columns));
  if (!is_needed) return core::ok();
  FLEXI_TRY(auto pair, SchemaPair::open(options_, SchemaPair::Access::write));
  ObjectWriter writer(pair, refusals_);
  FLEXI_TRY(postgres::drop_kept_columns(pair, writer));
  return pair.commit();
}

Result<tables::Findings> SchemaMove::complete() {
  refusals_.clear();
  FLEXI_TRY(auto views, write_after_rows(options_, refusals_));
  return refresh_views(options_.destination, std::move(views), options_.is_cancelled);
}

Result<void> SchemaMove::copy_extension_rows() {
  FLEXI_TRY(auto session, SchemaSession::open(options_.destination, options_.is_cancelled));
  FLEXI_TRY(const auto findings, move_extension_rows(options_, session, ExtensionRows::copy));
  FLEXI_TRY(session.commit());
  if (findings.empty()) return core::ok();
  return core::conflict(findings.front().text());
}

Result<void> SchemaMove::suspend() {
  FLEXI_TRY(const bool is_needed, ask_destination(options_, may_have_blockers));
  if (!is_needed) return core::ok();
  auto options = options_;
  options.has_seals = false;  // it changes only the selected tables, which have none
  FLEXI_TRY(auto pair, SchemaPair::open(options, SchemaPair::Access::write));
  ObjectWriter writer(pair, refusals_);
  FLEXI_TRY(drop_mirror_blockers(pair, writer));
  return pair.commit();
}

Result<void> SchemaMove::resume() {
  FLEXI_TRY(const bool is_needed, ask_destination(options_, CreatedObjects::has_pending));
  if (!is_needed) return core::ok();
  auto options = options_;
  options.is_whole = false;
  Refusals refusals;
  FLEXI_TRY(write_after_rows(options, refusals));
  for (const auto& [key, reason] : refusals)
    if (!refusals_.contains(key)) return core::conflict("cannot restore " + key + " (" + reason + ")");
  return core::ok();
}

Result<tables::Review> SchemaMove::review(Outlook outlook) const {
  FLEXI_TRY(auto pair, SchemaPair::open(options_, SchemaPair::Access::read));
  return review_schemas(pair, refusals_, outlook);
}

Result<tables::Findings> refresh_views_of(const TableAddress& database, const std::set<std::string>& names,
                                          const std::function<bool()>& is_cancelled) {
  FLEXI_TRY(auto views, find_views_of(database, names, is_cancelled));
  return refresh_views(database, std::move(views), is_cancelled);
}

}  // namespace flexi::connectors::postgres
