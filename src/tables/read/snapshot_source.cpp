// SPDX-License-Identifier: Apache-2.0
#include "tables/read/snapshot_source.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "core/diagnostics.hpp"
#include "tables/read/session_pool.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class Snapshot {
 public:
  /// @param began_at by our own clock
  Snapshot(BegunSnapshot begun, CursorTime began_at, std::size_t sessions, std::size_t tables)
      : pool(std::move(begun.session), sessions),
        horizon{.of_server = begun.horizon,
                .own_time = began_at,
                .is_doubtful = begun.may_hide_writers || (begun.horizon && begun.horizon->is_replica)},
        failures_(tables) {}

  /// A lost connection deserves another attempt, but a replica that has removed old rows would fail each time.
  void note_failure(std::size_t table) { ++failures_[table]; }
  void note_outdated(std::size_t table) { failures_[table] = kMaxFailures; }
  bool can_show(std::span<const std::size_t> tables) const {
    return std::ranges::all_of(tables, [this](std::size_t table) { return failures_[table] < kMaxFailures; });
  }

  SessionPool pool;
  const ScanHorizon horizon;

 private:
  static constexpr int kMaxFailures = 2;

  std::vector<std::atomic<int>> failures_;  ///< by table
};

class SnapshotScan final : public TableScan {
 public:
  SnapshotScan(std::shared_ptr<Snapshot> snapshot, std::size_t table, core::Diagnostics diagnostics)
      : snapshot_(std::move(snapshot)), table_(table), diagnostics_(std::move(diagnostics)) {}

  Result<Schema> describe() override {
    Schema schema;
    FLEXI_TRY(use([&](SnapshotSession& session) -> Result<void> {
      FLEXI_TRY(schema, session.describe(table_));
      FLEXI_TRY(definition_, session.definition(table_));
      return core::ok();
    }));
    return schema;
  }
  std::string definition() const override { return definition_; }
  bool enforces_key() const override { return true; }
  bool has_snapshot() const override { return true; }
  ScanHorizon horizon() const override { return snapshot_->horizon; }
  Result<std::vector<std::string>> split(const std::optional<CursorBound>& cursor) override {
    std::vector<std::string> ranges;
    FLEXI_TRY(use([&](SnapshotSession& session) -> Result<void> {
      FLEXI_TRY(ranges, session.split(table_, cursor));
      return core::ok();
    }));
    return ranges;
  }
  Result<void> run(core::Intake& intake) override {
    return use([&](SnapshotSession& session) { return session.scan(table_, intake); });
  }

 private:
  Result<void> use(const SessionPool::Work& work) {
    auto outcome = snapshot_->pool.use(work, diagnostics_);
    if (outcome) return outcome;
    if (outcome.error().code == kSnapshotOutdated) snapshot_->note_outdated(table_);
    else snapshot_->note_failure(table_);
    return outcome;
  }

  const std::shared_ptr<Snapshot> snapshot_;
  const std::size_t table_;
  const core::Diagnostics diagnostics_;
  std::string definition_;
};

class SnapshotSource final : public TableSource {
 public:
  SnapshotSource(BeginSnapshot begin, SnapshotRequest request, std::vector<std::string> names)
      : begin_(std::move(begin)), request_(request), names_(std::move(names)), was_opened_(names_.size()) {}

  bool is_concurrent() const override { return true; }

  Result<Scans> open(std::span<const std::size_t> tables, const core::Diagnostics& diagnostics) override {
    const std::lock_guard lock(mutex_);
    std::erase_if(snapshots_, [](auto& each) { return each->pool.has_ended(); });
    const auto found = std::ranges::find_if(snapshots_, [tables](auto& each) { return each->can_show(tables); });
    FLEXI_TRY(const auto snapshot, found == snapshots_.end() ? begin_snapshot(tables, diagnostics) : *found);
    Scans scans;
    for (const auto table : tables) {
      was_opened_[table] = true;
      scans.push_back(std::make_shared<SnapshotScan>(snapshot, table, diagnostics));
    }
    if (has_ended_) snapshots_.clear();
    return scans;
  }

  void renew(std::size_t table) override {
    const std::lock_guard lock(mutex_);
    for (const auto& snapshot : snapshots_) snapshot->note_outdated(table);
  }

  void end() override {
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    snapshots_.clear();
  }

 private:
  Result<std::shared_ptr<Snapshot>> begin_snapshot(std::span<const std::size_t> tables,
                                                   const core::Diagnostics& diagnostics) {
    if (snapshots_.size() > 1) snapshots_.pop_back();
    const auto began_at = ScanHorizon().own_time;
    auto begun = begin_(request_);
    if (!begun) snapshots_.clear();  // their sessions may be all that the role is allowed
    if (!begun) return begun.error();
    const auto is_opened = [this](std::size_t table) -> bool { return was_opened_[table]; };
    const auto other_opened =
        std::count(was_opened_.begin(), was_opened_.end(), true) - std::ranges::count_if(tables, is_opened);
    const bool has_others = other_opened > 0 || !snapshots_.empty();
    if (has_others && tables.size() < names_.size())
      diagnostics.report("snapshot-renewed"_code, "a new snapshot has begun for " + names_[tables.front()] +
                                                      ", so the tables of this run may show different moments");
    return snapshots_.emplace_back(std::make_shared<Snapshot>(std::move(begun).value(), began_at, request_.sessions,
                                                              names_.size()));
  }

  const BeginSnapshot begin_;
  const SnapshotRequest request_;
  const std::vector<std::string> names_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<Snapshot>> snapshots_;  ///< the first that still lasts, and the latest
  std::vector<bool> was_opened_;                      ///< by table
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<TableSource> make_snapshot_source(BeginSnapshot begin, SnapshotRequest request,
                                                  std::vector<std::string> names) {
  return std::make_unique<SnapshotSource>(std::move(begin), request, std::move(names));
}

}  // namespace flexi::tables
