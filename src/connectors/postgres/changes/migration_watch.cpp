// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/migration_watch.hpp"

#include <algorithm>

#include "connectors/postgres/changes/sequences.hpp"
#include "connectors/postgres/definition.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using tables::ControlEvent;

namespace {

/// @param awaits_commits an asynchronous commit is visible before it is flushed, which takes at most three times
/// wal_writer_delay
Result<Lsn> read_wal_end(Capture& capture, bool awaits_commits) {
  constexpr std::chrono::milliseconds kPollInterval{20};
  FLEXI_TRY(const auto start, capture.catalog.ask("SELECT pg_current_wal_insert_lsn()::text, 3 * setting::int FROM "
                                                  "pg_settings WHERE name = 'wal_writer_delay'"));
  for (auto left = std::chrono::milliseconds(awaits_commits ? start.integer(0, 1) : 0);; left -= kPollInterval) {
    FLEXI_TRY(const auto rows, capture.catalog.ask("SELECT pg_current_wal_flush_lsn()::text"));
    const auto flushed = parse_lsn(rows.text(0, 0));
    if (flushed >= parse_lsn(start.text(0, 0)) || left.count() <= 0 || !capture.intake.sleep(kPollInterval))
      return flushed;
  }
}

}  // namespace

bool has_known_labels(const RowLayout& layout, const Tuple& row,
                      const std::map<std::uint32_t, TableState::Labels>& labels) {
  for (std::size_t i = 0; i < row.size(); ++i) {
    const auto known = labels.find(layout.fields[i].column.type);
    if (known == labels.end() || row[i].kind != TupleCell::Kind::text) continue;
    const auto is_known = [&known](std::string_view label) { return known->second.contains(label); };
    // An array of arrays is a string, like a label.
    if (layout.fields[i].type.is_array ? !std::ranges::all_of(array_elements(row[i].text), is_known)
                                       : !is_known(row[i].text) && !row[i].text.starts_with('{'))
      return false;
  }
  return true;
}

Result<rows::Schema> read_published_definition(const Capture& capture, Catalog& catalog, const CapturedTable& table) {
  FLEXI_TRY(catalog.run("SAVEPOINT definition; SET LOCAL search_path = ''"));
  auto read = read_definition(catalog.connection(), table.oid);
  if (!read) return with_server_words(std::move(read).error());
  FLEXI_TRY(catalog.run("ROLLBACK TO definition"));
  auto& definition = read.value();
  definition.origin = capture.origin;
  definition.schema = table.schema;
  definition.table = table.name;
  FLEXI_TRY(definition.key, catalog.key_of(table.oid));

  CapturedTable published{.oid = table.oid, .schema = table.schema, .name = table.name};
  for (const auto& column : definition.columns)
    if (column.generated.empty()) published.columns.push_back({.name = column.name});
  const auto count = published.columns.size();
  FLEXI_TRY(catalog.restrict(published, capture.publication));
  if (published.columns.size() < count)
    std::erase_if(definition.columns, [&](auto& column) {
      return std::ranges::count(published.columns, column.name, &RelationColumn::name) == 0;
    });
  return read;
}

void MigrationWatch::report_silent_change(const CapturedTable& table, std::string_view cause) {
  const auto subject = table.display_name() + ": " + std::string(cause);
  if (!capture_.intake.needs_control_events() || !capture_.takes_snapshots)
    return capture_.intake.diagnostics().report("migration-without-events"_code,
                                                subject + ". That sends no events for existing rows",
                                                "compare any mirror with `flexiconnect verify`");
  if (std::exchange(capture_.position.tables[table.quoted()], 0) != 0)
    capture_.intake.report_notice(subject + ", so a new snapshot follows");
  must_restart_ = true;
}

bool MigrationWatch::compare(const CapturedTable& table, const TableState& state) {
  auto& known = capture_.position.versions[table.quoted()];
  const auto now = state.version();
  if (now == known) return false;
  if (const auto cause = known == TableVersion() ? "" : state.silent_change_since(known); !cause.empty())
    report_silent_change(table, cause);
  if (capture_.intake.needs_control_events()) return !must_restart_;
  known = now;
  return false;
}

Result<MigrationWatch::Alteration> MigrationWatch::read_alteration(const CapturedTable& table) {
  FLEXI_TRY(capture_.catalog.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM " + table.only() + " LIMIT 0"));
  FLEXI_TRY(auto states, TableState::read(capture_.catalog, {&table, 1}, capture_.publication));
  FLEXI_TRY(auto definition, read_published_definition(capture_, capture_.catalog, table));
  FLEXI_TRY(capture_.catalog.run("ROLLBACK"));
  if (capture_.takes_snapshots) compare(table, states[table.oid]);  // it may have been altered again
  return Alteration{.table = table.quoted(),
                    .state = std::move(states[table.oid]),
                    .definition = std::move(definition)};
}

Result<void> MigrationWatch::restart_if_missing(core::Error error) {
  if (capture_.catalog.connection().state() != "42P01") return error;
  must_restart_ = true;
  return capture_.catalog.run("ROLLBACK");
}

Result<void> MigrationWatch::check() {
  auto& catalog = capture_.catalog;
  FLEXI_TRY(const auto states, TableState::read(catalog, capture_.tables, capture_.publication));
  Reading reading;
  for (const auto& table : capture_.tables) {
    if (!compare(table, states.at(table.oid)) || reading_) continue;
    auto alteration = read_alteration(table);
    if (!alteration) return restart_if_missing(std::move(alteration).error());
    reading.alterations.push_back(std::move(alteration).value());
  }
  if (reading_ || must_restart_ || !capture_.intake.needs_control_events()) return core::ok();

  // Waiting for one sequence while others are locked could deadlock with a migration, so the next check tries again.
  FLEXI_TRY(catalog.run("BEGIN; SET LOCAL search_path = ''; SET LOCAL lock_timeout = '250ms'"));
  auto sequences = read_sequences(capture_);
  if (!sequences && catalog.connection().state() == "55P03") return catalog.run("ROLLBACK");
  if (!sequences) return restart_if_missing(std::move(sequences).error());
  FLEXI_TRY(catalog.run("ROLLBACK"));
  FLEXI_TRY(reading.lsn, read_wal_end(capture_, !has_settled_ || !reading.alterations.empty()));
  reading.sequences = std::move(sequences).value();
  reading_ = std::move(reading);
  return core::ok();
}

void MigrationWatch::announce(Alteration alteration) {
  capture_.position.versions[alteration.table] = alteration.state.version();
  capture_.add_control_event({.kind = ControlEvent::Kind::alter, .definition = std::move(alteration.definition)});
  needs_settling_ = true;
}

Result<void> MigrationWatch::advance() {
  FLEXI_TRY(reading_ || has_settled() ? core::ok() : check());
  if (must_restart_ || !reading_ || capture_.position.lsn < reading_->lsn) return core::ok();
  auto reading = *std::exchange(reading_, std::nullopt);
  for (auto& alteration : reading.alterations) announce(std::move(alteration));

  ControlEvent event{.kind = ControlEvent::Kind::settled,
                     .definition = {.engine = "postgresql", .origin = capture_.origin}};
  FLEXI_TRY(needs_settling_ ? add_existing_tables(capture_, event.definition) : core::ok());
  const auto earlier = std::exchange(sent_sequences_, {});
  for (auto& object : reading.sequences) {
    const auto [text, is_first] = sent_sequences_.insert(object.name + " " + object.definition);
    if (is_first && (needs_settling_ || !earlier.contains(*text)))
      event.definition.objects.push_back(std::move(object));
  }
  if (std::exchange(needs_settling_, false) || !event.definition.objects.empty()) capture_.add_control_event(event);
  has_settled_ = true;
  return core::ok();
}

Result<std::map<std::uint32_t, TableState::Labels>> MigrationWatch::prepare(const CapturedTable& table,
                                                                            std::uint32_t partition) {
  FLEXI_TRY(auto states, TableState::read(capture_.catalog, {&table, 1}, capture_.publication));
  auto& state = states[table.oid];
  const auto columns = columns_digest(table.columns);
  const auto fits = [&] { return !must_restart_ && (state.version().columns == columns || !capture_.takes_snapshots); };
  if (compare(table, state) && fits()) {
    auto alteration = read_alteration(table);
    FLEXI_TRY(alteration ? core::ok() : restart_if_missing(alteration.error()));
    if (alteration) state = alteration.value().state;
    if (fits()) announce(std::move(alteration).value());
    reading_.reset();  // it is older, and the new constraints need not hold at its position
  }
  const auto& known = capture_.position.versions[table.quoted()];
  const bool knows_partition = partition == 0 || (state.has_partition(partition) && partition <= known.last_oid);
  if (!must_restart_ && (known.columns != columns || !knows_partition))
    report_silent_change(table, "it was altered several times before its changes were read");
  return state.labels(known);
}

}  // namespace flexi::connectors::postgres
