// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/migration_runner.hpp"

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::postgres {

using core::Result;

MigrationRunner::MigrationRunner(MirrorContext mirror, MirrorCatalog& catalog, const CursorTable& cursors,
                                 const std::atomic<bool>& is_closing)
    : mirror_(mirror), catalog_(catalog), cursors_(cursors) {
  context_.options = mirror_.options.mirror;
  context_.address = &mirror_.options.address;
  context_.jobs.count = context_.options.jobs;
  context_.jobs.connect = [this, &is_closing] {
    return connect(mirror_.options.address, [&is_closing] { return is_closing.load(); });
  };
}

Result<void> MigrationRunner::load_names(std::string_view action) {
  if (has_names_ || !mirror_.options.create) return core::ok();
  FLEXI_TRY(mirror_.session.send());
  FLEXI_TRY(const auto registry, find_registry(mirror_.session.connection()));
  context_.other_names.clear();
  if (!registry.empty()) {
    const auto prefix = std::string(action) + " of ";
    // The definition up to its columns.
    FLEXI_TRY(
        const auto rows,
        mirror_.session.ask(
            {R"(SELECT name, split_part(definition, ',"columns":', 1) || '}' FROM )" + registry +
                 " WHERE starts_with(flow, $1::text) AND definition <> '{}' ORDER BY to_regclass(name) IS NOT NULL",
             {pg::text(prefix)}}));
    for (int row = 0; row < rows.size(); ++row) {
      const auto source = rows::Schema::parse(rows.text(row, 1));
      if (!source) continue;
      const auto name = plain_name(rows.text(row, 0));
      const auto [schema, usual] = context_.usual_name(source.value());
      if (is_in_schema(rows.text(row, 0), schema) && runtime::in_lower_case(name) == runtime::in_lower_case(usual))
        context_.note_name(source.value(), name);
    }
  }
  has_names_ = true;
  return core::ok();
}

std::string MigrationRunner::mirror_name(std::string_view schema, std::string_view table) const {
  const auto other = context_.other_names.find(tables::display_name(schema, table));
  const auto [own_schema, usual] = mirror_.options.address.mirror_name(schema, table);
  return Mirror::name_for(own_schema, other == context_.other_names.end() ? usual : other->second,
                          mirror_.options.create);
}

void MigrationRunner::schedule(tables::ControlEvent event, std::string_view action) {
  // Its row in the registry changes, which no fingerprint shows.
  const auto& own = mirror_.options.table;
  if (event.kind != tables::ControlEvent::Kind::settled)
    catalog_.forget(own.empty() ? mirror_name(event.definition.schema, event.definition.table) : own);
  events_.clear();
  events_.push_back(std::move(event));
  schedule_migrator(action, [this](Migrator& migrator) { return migrator.apply_all(events_); });
}

void MigrationRunner::schedule_further(tables::ControlEvent event) {
  catalog_.forget(mirror_name(event.definition.schema, event.definition.table));
  events_.push_back(std::move(event));
}

Result<std::size_t> MigrationRunner::count_missing(std::span<const std::string> tables) {
  constexpr const char* kSelectFirstExisting =
      "SELECT min(place) FROM unnest($1::text[]) WITH ORDINALITY t(name, place) WHERE to_regclass(name) IS NOT NULL";
  FLEXI_TRY(const auto rows,
            mirror_.session.ask({kSelectFirstExisting, {pg::text_array({tables.begin(), tables.end()})}}));
  return rows.is_null(0, 0) ? tables.size() : static_cast<std::size_t>(rows.integer(0, 0) - 1);
}

/// The migrator knows who owns a table. Deleting the rows that a foreign key refers to can take long.
bool MigrationRunner::takes_truncate(const std::string& table) const {
  return mirror_.options.create || (catalog_.known(table)->is_referenced && !mirror_.triggers.fires_all());
}

void MigrationRunner::schedule_truncate(const std::string& table, std::string_view action) {
  const auto& mirror = *catalog_.known(table);
  if (mirror_.options.create)
    schedule_migrator(action, [name = mirror.name](Migrator& migrator) { return migrator.truncate(name); });
  else work_ = [scope = mirror.scope](DdlSession& session) { return session.run("DELETE FROM " + scope); };
}

bool MigrationRunner::schedule_repair(const core::Error& error, bool is_alone, std::string_view action) {
  const auto obstacle = mirror_.writes.obstacle;
  const bool is_refused = error.kind == core::ErrorKind::invalid_argument && is_alone;
  const bool lacks_key = error.kind == core::ErrorKind::conflict;
  if (!mirror_.options.create || obstacle.sqlstate.empty() || !(is_refused || lacks_key)) return false;
  schedule_migrator(action, [obstacle, error](Migrator& migrator) { return migrator.repair(obstacle, error); });
  return true;
}

void MigrationRunner::schedule_migrator(std::string_view action, std::function<Result<void>(Migrator&)> work) {
  context_.action = action;
  context_.schema = cursors_.schema();
  work_ = [this, work = std::move(work)](DdlSession& session) -> Result<void> {
    FLEXI_TRY(context_.ignores_foreign_keys,
              session.is_true("current_setting('session_replication_role') = 'replica'"));
    if (mirror_.triggers.suspends()) {
      context_.ignores_foreign_keys = true;
      session.suspend = [this, &session](const std::string& table) { return mirror_.triggers.suspend(session, table); };
    }
    FLEXI_TRY(auto registry, TableRegistry::open(session, context_.schema));
    Migrator migrator(session, std::move(registry), context_);
    return work(migrator);
  };
}

Result<bool> MigrationRunner::commit() {
  if (!running_.valid()) {
    FLEXI_TRY(mirror_.session.send());
    catalog_.expire();
    running_ = std::async(std::launch::async, &MigrationRunner::run, this);
  }
  if (running_.wait_for(std::chrono::seconds(1)) == std::future_status::timeout) return false;
  const auto findings = running_.get();
  if (!findings) {
    context_.refused_statements.clear();  // they have not been reported
    context_.has_restored = false;
    return findings.error();
  }
  for (const auto& finding : findings.value()) mirror_.diagnostics.report(finding);
  return true;
}

Result<MigrationRunner::Findings> MigrationRunner::run() {
  DdlSession session(mirror_.session.connection());
  session.accepted = mirror_.diagnostics;
  FLEXI_TRY(session.connection().run(DdlSession::kSettings, WriteSession::kStatementTimeout));
  FLEXI_TRY(work_(session));
  FLEXI_TRY(session.run("COMMIT"));
  return std::move(session.findings);
}

}  // namespace flexi::connectors::postgres
