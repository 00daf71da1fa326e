// SPDX-License-Identifier: Apache-2.0
#include "engine/group_attempt.hpp"

#include <algorithm>
#include <utility>

#include "core/error_codes.hpp"
#include "engine/load.hpp"
#include "engine/parallel.hpp"
#include "engine/result_checks.hpp"

namespace flexi::engine {

using core::Result;

namespace {

SyncObserver observer_of_attempt(const SyncObserver& outer) {
  const auto forward = [log = outer.diagnostics](const runtime::LoggedDiagnostic& found) {
    if (const auto code = core::Code::find(found.code))
      log->accept({*code, found.problem, found.remedy, found.subject});
  };
  auto inner = outer;
  inner.diagnostics = std::make_shared<runtime::DiagnosticLog>(forward, outer.diagnostics->silenced());
  inner.diagnostics->omit_restart_advice();
  return inner;
}

/// The cursor holds for all tables of an API, or for none.
void plan_api_cursors(std::deque<TableRead>& reads, std::vector<TableRun>& runs) {
  std::string obstacle;
  for (std::size_t i = 0; i < reads.size() && obstacle.empty(); ++i) obstacle = reads[i].api_cursor_obstacle(runs[i]);
  for (std::size_t i = 0; i < reads.size(); ++i) reads[i].plan_api_cursor(runs[i], obstacle);
}

/// Whether the plan for a read still holds. A failed attempt may have left a new and empty table.
bool is_same_table(const tables::SyncSurvey& old, const tables::SyncSurvey& now) {
  // A partition's state also shows what the runs of other partitions have done to the table.
  if (old.partition.is_set() && old.state.run == now.state.run && old.rows == 0 && now.rows == 0) return true;
  if (old.state.str() != now.state.str() || old.rows != now.rows || old.was_interrupted != now.was_interrupted)
    return false;
  return !old.exists || (now.exists && old.columns == now.columns && old.primary_key == now.primary_key);
}

bool is_set(const std::shared_future<void>& event) {
  return event.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace

GroupAttempt::GroupAttempt(const RunParts& parts, tables::TableSink::Group group, LostPositions lost_positions,
                           std::function<void()> on_read)
    : parts_(parts), group_(std::move(group)), lost_positions_(std::move(lost_positions)), on_read_(std::move(on_read)),
      observer_(observer_of_attempt(parts.observer)) {
  for (const auto table : group_) reads_.emplace_back(parts.job, table, observer_, file_, parts.api_tables, parts.sink);
}

Result<void> GroupAttempt::may_write() const {
  if (observer_.is_cancelled()) return core::cancelled("the run was interrupted");
  if (!observer_.diagnostics->has_warned()) return core::ok();
  FLEXI_TRY(check_harmless(*observer_.diagnostics));
  FLEXI_TRY(check_exact_values(*observer_.diagnostics));
  if (!parts_.job.options.is_strict) return core::ok();
  return core::invalid_argument("--strict fails this run because of what is reported above");
}

Result<void> GroupAttempt::plan() {
  const auto& job = parts_.job;
  FLEXI_TRY(may_write());
  for (std::size_t i = 0; i < group_.size(); ++i) {
    observer_.progress(job.inputs[group_[i]].name, 0, false);
    if (lost_positions_.contains(group_[i])) reads_[i].forget_position(lost_positions_.at(group_[i]));
    FLEXI_TRY(reads_[i].survey());
  }
  tables::TableSource::Scans scans(group_.size());
  if (!parts_.api_tables.is_used()) {
    FLEXI_TRY(scans, job.source->open(group_, core::Diagnostics(observer_.diagnostics)));
  }
  for (std::size_t i = 0; i < group_.size(); ++i) {
    FLEXI_TRY(runs_.emplace_back(), reads_[i].prepare(std::move(scans[i])));
  }
  if (const auto& first = job.inputs.front(); first.kind == SyncInput::Kind::api && !first.cursor.empty())
    plan_api_cursors(reads_, runs_);
  for (std::size_t i = 0; i < reads_.size(); ++i) reads_[i].plan_deletes(runs_[i], runs_.front());
  return core::ok();
}

bool GroupAttempt::precedes_write() const { return std::ranges::any_of(reads_, &TableRead::precedes_write); }

void GroupAttempt::prepare() {
  prepared_ = plan();
  if (!prepared_ || !precedes_write()) set_ready_.set_value();
}

void GroupAttempt::read_tables() {
  const bool is_concurrent = parts_.job.source->is_concurrent() && !parts_.api_tables.is_used();
  run_in_parallel(reads_.size(), is_concurrent ? parts_.job.jobs : 1, [this](std::size_t index) {
    reads_[index].run(stop_.get_token());
    if (reads_[index].failure()) cancel();
  });
}

void GroupAttempt::read() {
  if (prepared_) {
    read_tables();
    const bool is_complete = !read_failure();
    // If a list of keys shows that the cursor has missed rows, they are read from the same snapshot.
    const auto lists_keys = [](const TableRun& run) { return run.source_keys != nullptr; };
    if (is_complete && std::ranges::none_of(runs_, lists_keys)) on_read_();
    for (std::size_t i = 0; is_complete && precedes_write() && i < reads_.size(); ++i)
      reads_[i].revise(runs_[i], runs_.front());
    if (precedes_write()) set_ready_.set_value();
  }
  set_read_.set_value();
}

/// The first that has not just been cancelled because of another.
std::optional<core::Error> GroupAttempt::read_failure() const {
  std::optional<core::Error> found;
  for (const auto& read : reads_)
    if (auto failure = read.failure(); failure && (!found || found->kind == core::ErrorKind::cancelled))
      found = std::move(failure);
  return found;
}

bool GroupAttempt::has_failed_read() const { return is_set(ready_) && (!prepared_ || read_failure()); }

std::size_t GroupAttempt::spooled_bytes() const {
  std::size_t bytes = 0;
  for (const auto& read : reads_) bytes += read.spooled_bytes();
  return bytes;
}

LostPositions GroupAttempt::lost_positions() const {
  auto lost = lost_positions_;
  for (std::size_t i = 0; i < reads_.size(); ++i) {
    const auto failure = reads_[i].failure();
    if (failure && failure->code == kPositionLost) lost.emplace(group_[i], failure->message);
    if (!full_read_reason_.empty()) lost.emplace(group_[i], full_read_reason_);
  }
  return lost;
}

Result<bool> GroupAttempt::survey_again() {
  for (std::size_t i = 0; i < group_.size(); ++i) {
    FLEXI_TRY(auto survey, parts_.sink.survey(group_[i], core::Diagnostics(observer_.diagnostics)));
    if (parts_.job.sink->traits().is_atomic && survey.state.synced_at == runs_[i].state.synced_at && runs_[i].changes)
      return true;
    is_outdated_ = !is_same_table(runs_[i].survey, survey);
    if (is_outdated_) return core::with_code(kRowsOutdated, core::unavailable("somebody has written it meanwhile"));
    runs_[i].survey = std::move(survey);
  }
  return false;
}

Result<std::vector<tables::SyncChanges>> GroupAttempt::merge() {
  if (const auto failure = read_failure()) return *failure;
  FLEXI_TRY(const bool is_published, has_written_ ? survey_again() : false);
  if (is_published) {
    std::vector<tables::SyncChanges> published;
    for (const auto& run : runs_) published.push_back(run.changes.value_or(tables::SyncChanges()));
    return published;
  }
  has_written_ = true;
  const auto turn = parts_.sink.take_turn();
  FLEXI_TRY(is_set(read_) || parts_.job.options.is_dry_run ? core::ok() : parts_.job.sink->expect_load());
  const LoadTask task{*parts_.job.sink, group_, std::bind_front(&GroupAttempt::may_write, this),
                      core::Diagnostics(observer_.diagnostics)};
  auto changes = merge_tables(task, runs_, parts_.job.options);
  // The same code from a read concerns only that table.
  const bool needs_all_rows = !changes && changes.error().code == kPositionLost && !read_failure();
  if (needs_all_rows) full_read_reason_ = changes.error().message;
  return changes;
}

Result<std::vector<SyncedTable>> GroupAttempt::write() {
  ready_.wait();
  if (!prepared_) return prepared_.error();
  auto changes = merge();
  // A source's own error says more than the output's version of it.
  if (changes || read_failure()) await_read();
  if (const auto failure = read_failure()) return *failure;
  if (!changes) return changes.error();
  std::vector<SyncedTable> results;
  for (auto& own : changes.value()) results.push_back(reads_[results.size()].result(std::move(own)));
  return results;
}

}  // namespace flexi::engine
