// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <stdexcept>
#include <utility>

#include "connectors/postgres/changes/snapshot_reader.hpp"
#include "core/diagnostics.hpp"
#include "tables/read/snapshot_jobs.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

class SnapshotEvents final : public tables::SnapshotSink {
 public:
  SnapshotEvents(Capture& capture, const std::vector<SnapshotTable>& tables, Lsn lsn)
      : capture_(capture), position_(capture.position), tables_(tables), lsn_(lsn), begun_(tables.size()) {}

  bool begin(std::size_t index) override {
    const auto& entry = tables_[index];
    const auto& table = entry.table;
    position_.partial_snapshots[table.oid] = {.identity = entry.partial.identity};
    capture_.intake.report_notice((entry.resumes ? "resuming the snapshot of " : "reading a snapshot of ") +
                                  table.quoted());
    begun_[index] = {.event = {.after = &row_,
                               .lsn = entry.resumes ? first_start_lsn(table) : lsn_,
                               .time = std::chrono::system_clock::now()},
                     .progress = &capture_.progress[table.oid]};
    if (auto cells = entry.cells) {
      cells->lsn = begun_[index].event.lsn;
      cells->time = begun_[index].event.time;
      begun_[index].cell_layout = cells->str();
    }
    if (entry.resumes) return true;
    return start(entry, begun_[index]);
  }

  bool add(std::size_t index, tables::SnapshotRow row) override {
    ++begun_[index].progress->copied_rows;
    if (tables_[index].cells) return writer_.add_cells(begun_[index].cell_layout, *row.front());
    split_copy_line(*row.front(), row_, buffer_);
    return writer_.add(tables_[index].layout, begun_[index].event);
  }

  tables::KeyValues key_of(std::size_t index, tables::SnapshotRow row) override {
    const auto& table = tables_[index].table;
    const auto& cells = tables_[index].cells;
    if (!cells) split_copy_line(*row.front(), row_, buffer_);
    else if (!cells->split(*row.front(), row_, buffer_)) throw std::logic_error("a row does not fit " + table.quoted());
    tables::KeyValues key;
    for (const auto& name : table.key) {
      const auto column = std::ranges::find(table.columns, name, &RelationColumn::name) - table.columns.begin();
      key.emplace_back(row_[static_cast<std::size_t>(column)].text);
    }
    return key;
  }

  void note_unread(std::size_t index, tables::KeyRanges ranges) override {
    position_.partial_snapshots.at(tables_[index].table.oid).unread = std::move(ranges);
  }

  void finish(std::size_t index) override {
    const auto& table = tables_[index].table;
    position_.tables[table.quoted()] = table.oid;
    position_.versions[table.quoted()] = table.version;
    position_.partial_snapshots.erase(table.oid);
  }

  void abandon(std::size_t index) override {
    const auto& table = tables_[index].table;
    if (position_.is_copying(table.oid)) note_unread(index, {});
    capture_.intake.report_notice(table.quoted() + " was altered after the snapshot began, and needs a newer one");
  }

  bool push(core::Resumable resumable) override {
    capture_.report_tables();
    return capture_.intake.push_in_snapshot(position_.str(), resumable);
  }

 private:
  struct Begun {
    RowEvent event{};
    core::TableProgress* progress = nullptr;
    std::string cell_layout{};
  };

  /// Destinations take another LSN for a new snapshot.
  Lsn first_start_lsn(const CapturedTable& table) const {
    const auto found = position_.snapshot_lsns.find(table.quoted());
    return found == position_.snapshot_lsns.end() ? position_.lsn : found->second;
  }

  bool start(const SnapshotTable& entry, const Begun& begun) {
    begun.progress->copied_rows = 0;
    const auto name = entry.table.quoted();
    if (lsn_ > position_.lsn) position_.snapshot_lsns[name] = lsn_;
    position_.keys[name] = key_digest(entry.table.key);
    const bool is_first = position_.tables.insert_or_assign(name, 0).second;
    if (capture_.intake.needs_control_events()) capture_.add_control_event({.definition = entry.definition});
    if (is_first) return true;
    // Destinations still have earlier rows under this name.
    if (!capture_.intake.needs_control_events())
      capture_.intake.diagnostics()
          .report("snapshot-repeated"_code,
                  "the snapshot of " + name +
                      " replaces an earlier one; mirrors first empty that table, including rows from other sources");
    return writer_.add(entry.layout, {.op = 't', .lsn = lsn_, .time = begun.event.time});
  }

  Capture& capture_;
  ChangePosition& position_;
  const std::vector<SnapshotTable>& tables_;
  const Lsn lsn_;
  std::vector<Begun> begun_;
  EventWriter writer_{capture_.intake, position_};
  Tuple row_;
  std::string buffer_;
};

PartialSnapshot find_partial_snapshot(const Capture& capture, const CapturedTable& table) {
  const auto without_fingerprint = std::to_string(table.oid) + " " + key_column_list(table);  // as 0.2.0 stored it
  PartialSnapshot partial{.identity = without_fingerprint + " " + table.fingerprint};
  if (capture.intake.needs_control_events())
    partial.identity += std::to_string(table.version.attributes + table.version.rows + table.version.objects);
  if (!capture.position.is_copying(table.oid)) return partial;
  const auto& stored = capture.position.partial_snapshots.at(table.oid);
  if (stored.identity == partial.identity || stored.identity == without_fingerprint) partial.unread = stored.unread;
  return partial;
}

Result<bool> allows_several_jobs(const SharedSnapshot& shared) {
  constexpr std::size_t kMaxTablesLockedByEachJob = 1'000;
  const auto& capture = shared.capture;
  // Jobs would take the application's connections, or wait for each other's.
  FLEXI_TRY(const bool is_pooled, capture.catalog.connection().is_pooled(std::chrono::seconds(30)));
  if (is_pooled) return false;
  // A mirror must create a table before the columns that have its row type.
  const auto is_type = [](auto& entry) { return entry.table.is_used_as_type; };
  if (shared.needs_definitions && shared.tables.size() > 1 && std::ranges::any_of(shared.tables, is_type)) return false;
  if (capture.is_single_snapshot) return shared.tables.size() <= kMaxTablesLockedByEachJob;
  // After a migration, a table that has given up its name must come before its successor.
  return shared.tables.size() == 1 || std::ranges::none_of(shared.tables, [&capture](auto& entry) {
           return capture.position.tables.contains(entry.table.quoted()) &&
                  !capture.position.is_copying(entry.table.oid);
         });
}

std::vector<std::uint64_t> estimated_rows_of(const std::vector<SnapshotTable>& entries) {
  std::vector<std::uint64_t> rows;
  for (const auto& entry : entries) rows.push_back(entry.table.estimated_rows);
  return rows;
}

std::vector<SnapshotTable> ordered_by_size(const std::vector<SnapshotTable>& entries) {
  std::vector<SnapshotTable> ordered;
  for (const auto index : tables::fastest_order(estimated_rows_of(entries))) ordered.push_back(entries[index]);
  return ordered;
}

Result<void> run_snapshot_jobs(tables::SnapshotJobs& jobs, SharedSnapshot& shared, const TableAddress& address,
                               SnapshotEvents& events) {
  const auto& capture = shared.capture;
  const auto open = [&, timeout = capture.intake.stall_timeout()] {
    return Catalog::open(address, jobs.interrupted(), timeout);
  };
  if (shared.current && shared.current->connection().is_alive()) {
    shared.current->connection().set_interrupted(jobs.interrupted());
  } else if (!capture.is_single_snapshot) {
    FLEXI_TRY(shared.current, open());
  }
  std::string exported;
  if (jobs.count() > 1) {
    FLEXI_TRY(const auto rows, capture.catalog.ask("SELECT pg_export_snapshot()"));
    exported = rows.text(0, 0);
  }
  const auto open_further = [&]() -> Result<std::unique_ptr<tables::RangeReader>> {
    FLEXI_TRY(auto catalog, open());
    return join_snapshot(shared, std::move(catalog), exported);
  };
  FLEXI_TRY(const auto first, make_snapshot_reader(shared, capture.catalog));
  return jobs.run(*first, open_further, events);
}

}  // namespace

Result<void> read_snapshots(Capture& capture, const TableAddress& address, Lsn lsn) {
  SharedSnapshot shared{.capture = capture,
                        .needs_definitions = capture.intake.needs_control_events(),
                        .keeps_cells = capture.intake.takes_cells() && capture.intake.needs_control_events()};
  shared.current = std::exchange(capture.second_catalog, std::nullopt);
  for (const auto& table : capture.tables) {
    if (capture.has_snapshot_of(table)) continue;
    shared.tables.push_back({.table = table, .partial = find_partial_snapshot(capture, table)});
  }
  FLEXI_TRY(const bool is_parallel, allows_several_jobs(shared));
  if (is_parallel && shared.needs_definitions && capture.jobs != 1 && capture.position.partial_snapshots.empty())
    shared.tables = ordered_by_size(shared.tables);
  tables::SnapshotJobs jobs(capture.intake, is_parallel ? capture.jobs : 1, estimated_rows_of(shared.tables));
  SnapshotEvents events(capture, shared.tables, lsn);
  auto& connection = capture.catalog.connection();
  connection.set_interrupted(jobs.interrupted());
  auto result = run_snapshot_jobs(jobs, shared, address, events);
  connection.set_interrupted([&intake = capture.intake] { return intake.stopping(); });
  return result;
}

}  // namespace flexi::connectors::postgres
