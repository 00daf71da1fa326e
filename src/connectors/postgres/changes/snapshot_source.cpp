// SPDX-License-Identifier: Apache-2.0
// Reads all tables in one read-only transaction, which a standby and a pooler in transaction mode allow too.
//
// Invariant: the tables are locked before the snapshot begins, because TRUNCATE and rewrites ignore MVCC.
#include "connectors/postgres/changes/snapshot_source.hpp"

#include <algorithm>

#include "connectors/postgres/changes/capture.hpp"
#include "connectors/postgres/changes/sequences.hpp"
#include "core/destination.hpp"
#include "tables/read/single_snapshot.hpp"
#include "tables/structure/omissions.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// As a live source names it, so that either can take over the other's mirror.
Result<std::string> read_origin(Catalog& catalog, const std::string& database) {
  const auto rows = catalog.ask("SELECT system_identifier FROM pg_control_system()");
  if (rows) return database + " on system " + std::to_string(static_cast<std::uint64_t>(rows.value().integer(0, 0)));
  const auto& state = catalog.connection().state();
  if (state.starts_with("42") || state.starts_with("0A")) return database;  // it is revoked or not supported
  return rows.error();
}

Result<void> report_unread_slot(Capture& capture, const std::string& slot) {
  FLEXI_TRY(const auto rows,
            capture.catalog.ask("SELECT FROM pg_replication_slots WHERE slot_name = $1::text", {pg::text(slot)}));
  if (rows.size() > 0)
    capture.intake.report_notice("the replication slot " + slot +
                                 " of an earlier run still retains WAL: see `flexiconnect slots --help`");
  return core::ok();
}

Result<tables::ControlEvent> read_settled_event(Capture& capture) {
  tables::ControlEvent event{.kind = tables::ControlEvent::Kind::settled,
                             .definition = {.engine = "postgresql", .origin = capture.origin}};
  FLEXI_TRY(capture.catalog.run("SAVEPOINT settled; SET LOCAL search_path = ''"));
  FLEXI_TRY(event.definition.objects, read_sequences(capture));
  FLEXI_TRY(add_existing_tables(capture, event.definition));
  FLEXI_TRY(capture.catalog.run("ROLLBACK TO settled; RELEASE settled"));
  return event;
}

/// These errors close the connection, so they have no SQLSTATE.
core::Error explain_broken_snapshot(core::Error error) {
  const auto words = error.message + " " + error.detail;
  if (words.contains("statement pooling"))
    return core::invalid_argument("the pooler is in statement mode, which cannot hold a snapshot: use its transaction "
                                  "mode, or the host and port of PostgreSQL itself");
  if (words.contains("conflict with recovery"))
    error.message = "the standby has cancelled the snapshot to replay the primary's changes: turn on its "
                    "hot_standby_feedback, or raise its max_standby_streaming_delay";
  return error;
}

class SnapshotSource final : public core::Source {
 public:
  SnapshotSource(TableAddress address, ChangeOptions options, std::string database)
      : address_(std::move(address)), options_(std::move(options)), database_(std::move(database)) {}

  Result<void> run(core::Intake& intake) override {
    return tables::read_single_snapshot(intake, [this](const auto& attempt) -> Result<void> {
      auto result = read(attempt);
      if (!result) return named(explain_broken_snapshot(std::move(result).error()));
      return core::ok();
    });
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    const auto deadline = std::chrono::steady_clock::now() + core::Destination::kTimeout;
    FLEXI_TRY(auto catalog,
              Catalog::open(address_, [deadline] { return std::chrono::steady_clock::now() > deadline; }));
    if (auto found = find_tables(catalog); !found) return named(std::move(found).error());
    return std::string();
  }

  Result<core::SourcePlan> plan() override {
    FLEXI_TRY(auto catalog, Catalog::open(address_, {}));
    FLEXI_TRY(const auto choice, choose(catalog));
    core::SourcePlan plan;
    for (const auto& table : choice.tables)
      plan.tables.push_back({.name = table.display_name(), .estimated_rows = table.estimated_rows});
    FLEXI_TRY(plan.not_copied, list_not_copied(catalog));
    if (!choice.refusals.empty()) plan.problems.push_back(choice.problem());
    return plan;
  }

 private:
  core::Error named(core::Error error) const {
    return error.code == kNotConnected ? error : about(address_, std::move(error));
  }

  Result<TableChoice> choose(Catalog& catalog) const {
    return TableChoice::of(catalog, {.selection = selection_, .use = TableUse::single_snapshot});
  }

  Result<std::vector<CapturedTable>> find_tables(Catalog& catalog) const {
    auto choice = choose(catalog);
    if (!choice && catalog.connection().state() == "42501") return core::invalid_argument(choice.error().message);
    if (!choice) return choice.error();
    if (!choice.value().refusals.empty()) return choice.value().error();
    return std::move(choice.value().tables);
  }

  Result<void> begin(Capture& capture) const {
    FLEXI_TRY(const auto locked, find_tables(capture.catalog));
    FLEXI_TRY(begin_snapshot(capture.catalog, {}));
    FLEXI_TRY(lock_tables(capture.catalog, locked));
    FLEXI_TRY(capture.tables, find_tables(capture.catalog));
    if (!std::ranges::equal(locked, capture.tables, {}, &CapturedTable::quoted, &CapturedTable::quoted))
      return core::unavailable("a table was created or renamed just as the snapshot began");
    return core::ok();
  }

  Result<void> read(const tables::SnapshotAttempt& attempt) const {
    auto& intake = attempt.intake;
    FLEXI_TRY(auto catalog, Catalog::open(address_, [&intake] { return intake.stopping(); }, intake.stall_timeout()));
    std::map<std::uint32_t, core::TableProgress> progress;
    Capture capture{.intake = intake,
                    .catalog = catalog,
                    .selection = selection_,
                    .progress = progress,
                    .database = database_,
                    .publication = {},
                    .events = options_.events,
                    .is_single_snapshot = true,
                    .jobs = options_.jobs};
    FLEXI_TRY(capture.origin, read_origin(catalog, database_));
    (void)report_unread_slot(capture, options_.slot);  // the role need not be allowed to look
    tables::announce_omissions(attempt.outer, [&catalog] { return list_not_copied(catalog); });
    FLEXI_TRY(begin(capture));
    intake.report_connected();
    if (attempt.replaces_rows)
      for (const auto& table : capture.tables) capture.position.tables[table.quoted()] = 0;
    std::optional<tables::ControlEvent> settled;
    if (intake.needs_control_events()) {
      FLEXI_TRY(settled, read_settled_event(capture));
    }
    // Destinations tell snapshots apart by their LSN, but that of an idle server does not change.
    FLEXI_TRY(read_snapshots(capture, address_, attempt.start_micros));
    if (settled) capture.add_control_event(*settled);
    return core::ok();
  }

  const TableAddress address_;
  const ChangeOptions options_;
  const std::string database_;
  const tables::Selection selection_{options_.changes, options_.exclude};
};

}  // namespace

std::unique_ptr<core::Source> make_snapshot_source(TableAddress address, ChangeOptions options, std::string database) {
  return std::make_unique<SnapshotSource>(std::move(address), std::move(options), std::move(database));
}

}  // namespace flexi::connectors::postgres
