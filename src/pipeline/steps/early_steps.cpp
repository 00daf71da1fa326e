// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/early_steps.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/source_hop.hpp"
#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/flow_metrics.hpp"
#include "pipeline/steps/step_run.hpp"

namespace flexi::pipeline {

namespace {

/// Slower steps run after the commit, so that sources are acknowledged in time.
constexpr std::chrono::seconds kMaxStepWait{2}, kStepSuspension{10};
/// Of the outputs of one batch.
constexpr std::size_t kMaxEarlyOutputBytes = 3 << 20;
/// A commit rewrites several pages however little it adds, so full batches wait until they write this much.
constexpr std::size_t kEarlyCommitBytes = 2 << 20;

/// Admission may drop records with text ids, and a source without positions may lose what it leaves waiting.
bool allows_early_steps(const SourceBatch& batch) {
  return batch.batch->empty() || (batch.has_positions && !batch.has_text_ids);
}

std::string hops_of_run(const SourceBatch& batch) {
  return core::source_hop(batch.source.identity.display, batch.run_at);
}

}  // namespace

void EarlySteps::configure(const DestinationSpec* steps, const Retention& retention, Queue& queue) {
  drop_runs(queue);
  spec_ = {};
  if (!steps || !steps->steps->is_parallel() || flow_.environment().shared) return;
  if (steps->check_inputs) return;  // only the sender runs that check, in order
  spec_ = *steps;
  cursor_ = flow_.input_cursors().at(0);
  retains_inputs_ = retention.age.count() > 0;
  filtered_counter_ = filtered_counter(flow_);
}

void EarlySteps::drop_runs(Queue& queue) {
  for (auto& batch : queue) {
    if (!batch.run) break;
    batch.run->cancel();
    batch.run.reset();
  }
  wait_.reset();
  is_active_ = false;
}

void EarlySteps::suspend(Queue& queue) {
  if (!spec_.steps) return;
  drop_runs(queue);
  suspended_until_ = flow_.environment().scheduler.now() + kStepSuspension;
}

bool EarlySteps::is_possible(const core::CursorRow& cursor) const {
  const auto& journal = flow_.environment().journal;
  if (journal.is_contended() || !DiskReserve(journal).allows_large_commits()) return false;
  if (cursor.parked || !cursor.paused.empty() || cursor.counts.pending_bytes > kMaxCachedBytesWithSteps) return false;
  return !flow_.destination_cursors().empty() && flow_.output_room() > 0;
}

std::size_t EarlySteps::plan(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer) {
  if (!spec_.steps || queue.empty()) return queue.size();
  const auto now = flow_.environment().scheduler.now();
  const auto cursor = flow_.cursor(cursor_);
  const bool has_other_input = wait_ && wait_->cursor_end != cursor.end;
  if (has_other_input || !std::ranges::all_of(queue, allows_early_steps)) suspend(queue);
  is_active_ = now >= suspended_until_ && is_possible(cursor);
  if (!is_active_) {
    drop_runs(queue);
    return queue.size();
  }
  if (!wait_) wait_ = {now + kMaxStepWait, cursor.end};
  const bool may_wait = now < wait_->until;

  std::optional<std::size_t> ready = 0;
  if (!committed_batches_.contains(queue.front().source.id)) {
    ready = 1;
  } else if (cursor.counts.pending == 0) {
    start_runs(queue, writer);
    ready = count_ready(queue, may_wait);
  }
  if (!ready || (*ready == 0 && !may_wait)) {
    suspend(queue);
    return queue.size();
  }
  if (*ready > 0) wait_.reset();
  return *ready;
}

void EarlySteps::start_runs(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer) {
  const auto now = flow_.environment().scheduler.now();
  spare_runs_ = committed_batches_;
  for (auto& batch : queue) {
    auto& spare = spare_runs_[batch.source.id];
    if (spare == 0) return;
    --spare;
    if (!batch.run) start_run(batch, now, writer);
  }
}

void EarlySteps::start_newest(Queue& queue, const std::shared_ptr<Scheduler::Task>& writer) {
  auto& batch = queue.back();
  const bool follows_run = queue.size() > 1 && queue[queue.size() - 2].run;
  if (!follows_run || !is_full(*batch.batch) || !allows_early_steps(batch)) return;
  auto& spare = spare_runs_[batch.source.id];
  if (spare == 0) return;
  --spare;
  start_run(batch, flow_.environment().scheduler.now(), writer);
}

void EarlySteps::start_run(SourceBatch& batch, core::Timestamp now, const std::shared_ptr<Scheduler::Task>& writer) {
  batch.run_at = now;
  core::BatchRow row{.appended_at = now, .hops = hops_of_run(batch), .batch = batch.batch};
  StepRun::Inputs inputs{.count = batch.batch->size(),
                         .at = [row = std::move(row)](std::size_t index) { return entry_of(row, index); },
                         .max_outputs = static_cast<std::size_t>(flow_.environment().limits.max_messages),
                         .max_bytes = kMaxEarlyOutputBytes};
  batch.run = std::make_shared<StepRun>(spec_, flow_.row().first_action, std::move(inputs));
  flow_.step_pool().submit(batch.run, spec_.steps, writer);
}

std::optional<std::size_t> EarlySteps::count_ready(const Queue& queue, bool may_wait) const {
  auto room = flow_.output_room();
  std::size_t count = 0, full_batches = 0, written_bytes = 0;
  for (const auto& batch : queue) {
    if (!batch.run || written_bytes >= kEarlyCommitBytes || full_batches >= kWindow / 2) break;
    auto& run = *batch.run;
    if (!run.is_done()) return may_wait && full_batches == count ? 0 : count;
    room -= static_cast<std::int64_t>(run.outputs().size());
    if (!run.is_complete() || room < 0) return count == 0 ? std::nullopt : std::optional(count);
    written_bytes += run.outputs().bytes() + (retains_inputs_ ? batch.batch->bytes().size() : 0);
    for (const auto& rejection : run.rejections())
      written_bytes += batch.batch->entry_bytes(rejection.index) + DiskReserve::kDeadLetterBytes;
    full_batches += is_full(*batch.batch);
    ++count;
  }
  return count;
}

void EarlySteps::stage(const Queue& batches, Appender& appender, core::Transaction& transaction) const {
  if (batches.empty() || !batches.front().run) return;
  const auto destinations = flow_.destination_cursors();
  const auto now = appender.now();
  // Rows get the time that the steps have seen. Small batches of the same time share their rows.
  for (auto next = batches.begin(); next != batches.end();) {
    appender.set_time(next->run_at);
    std::vector<const SourceBatch*> group;
    for (; next != batches.end() && next->run_at == appender.now(); ++next) group.push_back(&*next);
    if (retains_inputs_) stage_inputs(group, appender, transaction);
    for (const auto* batch : group) {
      stage_outcomes(*batch->run, now, transaction);
      batch->run->outputs().append(appender, transaction, destinations);
    }
  }
  auto progress = Progress::decode(flow_.cursor(cursor_).progress);
  progress.next = appender.close_row();
  auto& change = transaction.change(cursor_);
  change.progress = progress.encode();
  change.added.pending = change.added.pending_bytes = 0;
}

void EarlySteps::stage_inputs(std::span<const SourceBatch* const> group, Appender& appender,
                              core::Transaction& transaction) const {
  core::DeliveryRow delivery{
      .flow = flow_.id(), .cursor = cursor_, .first = appender.close_row(), .at = appender.now()};
  OutcomeRuns runs;
  for (const auto* batch : group) {
    appender.add_batch(batch->batch, batch->spans, {cursor_}, hops_of_run(*batch));
    for (const auto outcome : batch->run->outcomes()) runs.add({outcome, outcome == Outcome::dead ? 1 : 0});
  }
  delivery.end = appender.close_row();
  delivery.outcomes = runs.take();
  if (delivery.first < delivery.end) transaction.deliveries.push_back(std::move(delivery));
}

void EarlySteps::stage_outcomes(const StepRun& run, core::Timestamp now, core::Transaction& transaction) const {
  transaction.change(cursor_).added += {.delivered = std::ranges::count(run.outcomes(), Outcome::delivered),
                                        .filtered = std::ranges::count(run.outcomes(), Outcome::filtered)};
  for (const auto& [index, error, attempts] : run.rejections()) {
    const auto entry = run.input(index);
    hold(transaction,
         {.flow = flow_.id(),
          .cursor = cursor_,
          .id = entry.id(),
          .at = now,
          .attempts = attempts,
          .reason = reason_of(located(error, entry)),
          .entry = entry.encode()});
  }
}

void EarlySteps::committed(const Queue& batches, const core::Transaction& transaction) {
  if (!spec_.steps || batches.empty()) return;
  for (const auto& batch : batches)
    if (!batch.batch->empty()) ++committed_batches_[batch.source.id];
  if (!batches.front().run) return;
  const auto& added = std::ranges::find(transaction.changes, cursor_, &core::Transaction::CursorChange::cursor)->added;
  filtered_counter_.add(static_cast<double>(added.filtered));
  flow_.count_early_deliveries(static_cast<std::uint64_t>(added.delivered));
  spec_.steps->report_warnings();
}

}  // namespace flexi::pipeline
