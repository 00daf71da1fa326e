// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/capture.hpp"

#include <algorithm>
#include <chrono>

#include "connectors/mysql/changes/cascade_facts.hpp"
#include "connectors/mysql/statements.hpp"
#include "core/diagnostics.hpp"
#include "core/timestamp.hpp"
#include "tables/structure/sequence.hpp"

namespace flexi::connectors::mysql::changes {

using core::Result;

namespace {

Result<void> update_structure(Capture& capture, const std::string& table) {
  if (!capture.intake.needs_control_events()) return core::ok();
  const auto statement = TableStatement::read(capture.server.connection(), table);
  if (statement)
    capture.writer.structures().update(table, capture.options.zero_dates.applied_to(statement.value().sql),
                                       statement.value().next_key);
  // The log will show that it was dropped, or that its privileges were revoked.
  else if (statement.error().kind != core::ErrorKind::not_found &&
           statement.error().kind != core::ErrorKind::permission_denied)
    return statement.error();
  return core::ok();
}

Result<void> update_sequences(Capture& capture) {
  if (!capture.intake.needs_control_events()) return core::ok();
  // The server does not show how much of its cache is used. An increment of 0 stands for auto_increment_increment.
  constexpr const char* kSelectState =
      "SELECT CONCAT_WS(' ', next_not_cached_value, minimum_value, maximum_value, "
      "IF(increment = 0, 1, increment), cycle_option) FROM ";
  auto& connection = capture.server.connection();
  FLEXI_TRY(const auto rows,
            connection.query("SHOW FULL TABLES WHERE Table_type = 'SEQUENCE'", std::chrono::minutes(1)));
  for (const auto& row : rows) {
    const auto& name = row[0];
    if (!capture.selection.contains("", name)) continue;
    const auto state = connection.query(kSelectState + quoted_name(name));
    if (state) capture.writer.structures().add_sequence({tables::kSequenceStateKind, name, state.value().at(0).at(0)});
    else if (connection.is_broken()) return state.error();
    else
      capture.intake.diagnostics().report("sequence-behind"_code,
                                          "the sequence " + name + " is not set (" + state.error().message + ")");
  }
  return core::ok();
}

}  // namespace

void Capture::begin_at(const binlog::GtidSet& executed) {
  if (position.start_micros != 0) return;
  position.start_micros = static_cast<std::uint64_t>(core::to_unix_micros(std::chrono::system_clock::now()));
  position.executed = executed;
}

Result<binlog::GtidSet> Capture::wait_until_executed(const binlog::GtidSet& transactions) {
  // Semi-synchronous replication delays MySQL's commits by up to ten seconds. MariaDB reports what it has logged.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(server.is_mariadb() ? 0 : 12);
  for (;;) {
    FLEXI_TRY(auto executed, server.executed());
    if (executed.contains(transactions)) return executed;
    if (std::chrono::steady_clock::now() >= deadline || !intake.sleep(std::chrono::milliseconds(20)))
      return changes_missed("the server lacks transactions that were read: it has been restored to an earlier state, "
                            "or is a replica that is behind");
  }
}

Result<void> Capture::choose_tables() {
  FLEXI_TRY(in_choice, server.executed());
  FLEXI_TRY(choice, TableChoice::of(server, selection));
  const auto problem = choice.problem();
  if (!problem.empty() && (position.start_micros == 0 || intake.is_draining())) return choice.error();
  intake.report_partial_failure(problem);
  for (auto& [name, table] : position.tables) {
    if (table.state == State::waiting || (selection.contains("", name) && !choice.refusals.contains(name))) continue;
    table.state = State::waiting;
    intake.diagnostics().report("table-no-longer-read"_code,
                                name + " is no longer read; destinations keep the rows that they have");
  }
  forget_removed_keys(*this);
  for (const auto& [name, rows] : choice.tables) writer.structures().mark_outdated(name);
  if (options.snapshot) return core::ok();
  begin_at(in_choice);
  for (const auto& [name, rows] : choice.tables) {
    FLEXI_TRY(needs_snapshot(name) ? adopt(name) : core::ok());
  }
  return core::ok();
}

Result<void> Capture::update_structures() {
  for (const auto& table : writer.structures().take_outdated()) {
    FLEXI_TRY(choice.tables.contains(table) ? update_structure(*this, table) : core::ok());
  }
  return core::ok();
}

Result<void> Capture::add_settled_event() {
  FLEXI_TRY(update_sequences(*this));
  writer.add_control_event(tables::ControlEvent::Kind::settled, {});
  return core::ok();
}

Result<Table> Capture::describe(const std::string& table) {
  FLEXI_TRY(update_structure(*this, table));
  FLEXI_TRY(auto described, describe_table(server.connection(), table));
  options.zero_dates.apply(described);
  return described;
}

Result<void> Capture::adopt(const std::string& table) {
  const auto described = describe(table);
  if (!described)
    return described.error().kind == core::ErrorKind::not_found ? Result<void>(core::ok()) : described.error();
  auto& own = position.tables[table];
  own.define(TableDefinition::of(described.value(), own.definition()));
  own.state = State::following;
  writer.add_control_event(tables::ControlEvent::Kind::alter, table);
  return core::ok();
}

const std::string* Capture::followed(const binlog::TableName& name, const binlog::Gtid& transaction) const {
  if (server.normal(name.database) != server.normal(server.database())) return nullptr;
  auto found = position.tables.find(name.table);
  if (found == position.tables.end())
    found = std::ranges::find(position.tables, server.normal(name.table), [this](auto& entry) {
      return server.normal(entry.first);
    });
  return found != position.tables.end() && found->second.takes(transaction) ? &found->first : nullptr;
}

void Capture::mark_missing(const binlog::TableName& name, const binlog::Gtid& transaction, const std::string& reason) {
  const auto* named = followed(name, transaction);
  bool is_affected = false;
  for (auto& [each, table] : position.tables) {
    if (name.table.empty() ? !table.takes(transaction) : &each != named) continue;
    is_affected = true;
    if (options.snapshot) table.state = State::waiting;
  }
  const auto subject = named ? *named : "every table";
  if (is_affected && options.snapshot)
    intake.diagnostics().report("snapshot-repeated"_code, subject + " needs a new snapshot, because " + reason);
  else if (is_affected) intake.report_lost(0, subject + " may lack changes, because " + reason);
  mark_dependents(name, transaction);
}

void Capture::mark_cascade(const std::string& table, const binlog::Gtid& transaction) {
  const auto found = position.tables.find(table);
  if (options.cascades == "ignore" || found == position.tables.end() || !found->second.takes(transaction)) return;
  intake.diagnostics().report("cascade-not-logged"_code,
                              "a foreign key's action may have changed rows of " + table +
                                  ", which the binary log omits" +
                                  (options.snapshot ? "; each time, a new snapshot follows" : ""));
  // Without a key, later changes would not find their rows.
  if (options.snapshot) found->second.state = found->second.definition().key.empty() ? State::waiting : State::outdated;
}

void Capture::mark_dependents(const binlog::TableName& parent, const binlog::Gtid& transaction) {
  for (const auto& [table, cause] : choice.cascades.dependents(server.normal(parent))) mark_cascade(table, transaction);
}

bool Capture::needs_snapshot(const std::string& table) const {
  const auto found = position.tables.find(table);
  return found == position.tables.end() || found->second.state != State::following;
}

Result<void> Capture::push() {
  if (!intake.push(position.str()) || intake.stopping()) return core::unavailable("the source is stopping");
  return core::ok();
}

void Capture::report_tables() {
  using Shown = core::TableProgress::State;
  std::vector<core::TableProgress> report;
  for (const auto& [name, estimated_rows] : choice.tables) {
    auto& row = report.emplace_back(progress[name]);
    const auto state = position.tables.contains(name) ? position.tables.at(name).state : State::waiting;
    row.name = name;
    row.estimated_rows = estimated_rows;
    row.state = state == State::following ? Shown::following
                : state == State::copying ? Shown::copying
                                          : Shown::waiting;
  }
  for (const auto& [name, reason] : choice.refusals) report.push_back({.name = name, .state = Shown::failing});
  intake.report_tables(report);
}

}  // namespace flexi::connectors::mysql::changes
