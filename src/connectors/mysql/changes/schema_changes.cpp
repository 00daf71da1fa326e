// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/schema_changes.hpp"

#include <algorithm>

#include "connectors/mysql/changes/migration.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::mysql::changes {

using binlog::Statement;
using core::Result;

namespace {

Result<void> migrate_table(Capture& capture, const std::string& name, const Statement& statement) {
  auto& own = capture.position.tables.at(name);
  const auto current = capture.describe(name);
  if (!current && current.error().kind != core::ErrorKind::not_found) return current.error();
  if (auto migrated = migrate_in_place(own.definition(), statement,
                                       current ? TableDefinition::of(current.value(), {}) : TableDefinition())) {
    if (*migrated == own.definition()) return core::ok();
    own.define(std::move(*migrated));
    capture.writer.add_control_event(tables::ControlEvent::Kind::alter, name);
    return core::ok();
  }
  if (!current)
    capture.intake.diagnostics().report("table-no-longer-read"_code,
                                        name + " was dropped or renamed; destinations keep the rows that they have");
  else if (capture.options.snapshot) capture.intake.report_notice(name + " needs a new snapshot after its migration");
  else
    capture.intake.diagnostics().report("migration-without-events"_code,
                                        "a migration may have changed rows of " + name + " without events");
  if (!capture.options.snapshot) return capture.adopt(name);
  own.state = Capture::State::waiting;
  return core::ok();
}

Result<void> refresh_choice(Capture& capture, const Statement& statement, const binlog::Gtid& transaction) {
  const auto& server = capture.server;
  const auto matters = [&](auto& name) {
    return server.normal(name.database) == server.normal(server.database()) ||
           !capture.choice.cascades.dependents(server.normal(name)).empty();
  };
  if (statement.kind == Statement::Kind::truncate || capture.in_choice.contains(transaction)) return core::ok();
  if (statement.kind != Statement::Kind::grant && std::ranges::none_of(statement.tables, matters)) return core::ok();
  binlog::GtidSet required;
  required.add(transaction);
  FLEXI_TRY(capture.wait_until_executed(required));
  return capture.choose_tables();
}

}  // namespace

Result<void> follow_schema_change(Capture& capture, Statement statement, const binlog::Gtid& transaction) {
  if (statement.kind == Statement::Kind::drop_database) {
    for (const auto& [name, table] : capture.position.tables)
      statement.tables.push_back({.database = statement.name, .table = name});
    statement.changes_rows = true;
  }
  FLEXI_TRY(refresh_choice(capture, statement, transaction));
  for (const auto& table : statement.tables) {
    if (statement.changes_references) capture.mark_dependents(table, transaction);
    const auto* name = capture.followed(table, transaction);
    if (!name) continue;
    if (statement.kind == Statement::Kind::truncate) {
      capture.writer.add(RowLayout(capture.server.database(), {.name = *name}), {.op = 't'});
      continue;
    }
    FLEXI_TRY(migrate_table(capture, *name, statement));
    if (statement.changes_references) capture.mark_cascade(*name, transaction);
  }
  return core::ok();
}

}  // namespace flexi::connectors::mysql::changes
