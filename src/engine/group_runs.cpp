// SPDX-License-Identifier: Apache-2.0
#include "engine/group_runs.hpp"

#include <atomic>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "engine/parallel.hpp"
#include "engine/read_ahead.hpp"
#include "engine/retries.hpp"

namespace flexi::engine {

using core::Result;
using Groups = std::vector<tables::TableSink::Group>;

namespace {

class GroupRuns {
 public:
  GroupRuns(const RunParts& parts, const Groups& groups)
      : parts_(parts), groups_(groups), results_(parts.job.inputs.size()), is_read_(groups.size()),
        unread_(groups.size()) {}

  std::vector<SyncedTable> run() {
    const auto& job = parts_.job;
    const bool has_concurrent_sink = job.sink->traits().is_concurrent;
    // A table of an API may need the rows of an earlier one.
    const bool may_overlap = job.source->is_concurrent() && !parts_.api_tables.is_used();
    if ((may_overlap || has_concurrent_sink) && job.inputs.size() > 1) parts_.sink.survey_all(parts_.observer);
    if (may_overlap && groups_.size() > 1)
      read_ahead_.emplace(groups_.size(), job.jobs, [this](std::size_t group) { return make_attempt(group, {}); });
    const auto writers = may_overlap && has_concurrent_sink ? job.jobs : 1;
    run_in_parallel(std::min(writers, groups_.size()), writers, [this](std::size_t) { write_groups(); });
    read_ahead_.reset();
    return std::move(results_);
  }

 private:
  using Attempt = std::shared_ptr<GroupAttempt>;

  /// An attempt, whose read ends with this.
  struct Reading {
    Reading(Attempt begun, std::jthread own) : attempt(std::move(begun)), thread(std::move(own)) {}
    Reading(const Reading&) = delete;
    ~Reading() {
      attempt->cancel();
      attempt->await_read();
    }

    Attempt attempt;
    std::jthread thread;  ///< none if ReadAhead reads it
  };

  Attempt make_attempt(std::size_t group, LostPositions lost_positions) {
    const auto on_read = [this, group] { note_read(group); };
    return std::make_shared<GroupAttempt>(parts_, groups_[group], std::move(lost_positions), on_read);
  }

  void note_read(std::size_t group) {
    if (is_read_[group].exchange(true)) return;
    if (--unread_ == 0) parts_.job.source->end();
  }

  void begin_reading(std::optional<Reading>& reading, std::size_t group, LostPositions lost_positions) {
    reading.reset();
    const auto attempt = make_attempt(group, std::move(lost_positions));
    attempt->prepare();
    reading.emplace(attempt, std::jthread([attempt, waits = runtime::WaitObserver::current()] {
                      const runtime::WaitObserver::Scope scope(waits);
                      attempt->read();
                    }));
  }

  SyncedTable failure_of(std::size_t table, const core::Error& error, std::size_t other_tables) const {
    SyncedTable failed{.name = parts_.job.inputs[table].name, .error = error};
    if (other_tables == 0) return failed;
    const auto others = other_tables == 1 ? "another table" : std::to_string(other_tables) + " other tables";
    failed.changes.remarks.push_back("shares its transaction with " + others);
    return failed;
  }

  /// Once the retries are used up, each further table gets one attempt, until one succeeds.
  void write_groups() {
    Retries retries(parts_.observer);
    for (auto group = next_group_++; group < groups_.size(); group = next_group_++) {
      auto synced = sync_group(group, retries);
      if (synced) retries.reset();
      note_read(group);
      for (std::size_t i = 0; i < groups_[group].size(); ++i) {
        const auto table = groups_[group][i];
        if (synced) results_[table] = std::move(synced.value()[i]);
        else results_[table] = failure_of(table, synced.error(), groups_[group].size() - 1);
      }
      if (read_ahead_) read_ahead_->finish(group);
    }
  }

  Result<std::vector<SyncedTable>> sync_group(std::size_t group, Retries& retries) {
    std::optional<Reading> reading;
    if (read_ahead_) reading.emplace(read_ahead_->take(group), std::jthread());
    else begin_reading(reading, group, {});
    for (int new_snapshots = 2;;) {
      auto synced = reading->attempt->write();
      if (synced || parts_.job.inputs[groups_[group].front()].kind == SyncInput::Kind::pipe) return synced;
      const auto& error = synced.error();
      const bool needs_snapshot = error.code == tables::kSnapshotOutdated && new_snapshots > 0;
      if (needs_snapshot) --new_snapshots;
      const bool needs_no_pause = needs_snapshot || error.code == kPositionLost || error.code == kRowsOutdated;
      if (!needs_no_pause && !retries.pause_after(error)) return synced;
      if (reading->attempt->can_write_again()) continue;
      begin_reading(reading, group, reading->attempt->lost_positions());
    }
  }

  const RunParts parts_;
  const Groups& groups_;
  std::vector<SyncedTable> results_;
  std::atomic<std::size_t> next_group_ = 0;
  std::vector<std::atomic<bool>> is_read_;  ///< by group; also true if it has failed permanently
  std::atomic<std::size_t> unread_;
  std::optional<ReadAhead> read_ahead_;
};

}  // namespace

std::vector<SyncedTable> run_groups(const SyncJob& job, const SyncObserver& observer, ApiTables& api_tables,
                                    const Groups& groups) {
  SharedSink sink(job);
  return GroupRuns({job, observer, sink, api_tables}, groups).run();
}

}  // namespace flexi::engine
