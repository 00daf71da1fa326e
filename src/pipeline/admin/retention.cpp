// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/retention.hpp"

#include <algorithm>

#include "core/diagnostics.hpp"
#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/intake/appender.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

// The size of one trimming commit, which other writers of the database wait for.
constexpr std::size_t kMaxTrimmedRows = 512;
constexpr std::int64_t kMaxTrimmedBytes = 32 << 20;
constexpr std::chrono::minutes kFullPurgeInterval{10};

struct TrimLimits {
  std::size_t rows;
  std::int64_t bytes;
};

/// On a small disk, a commit must fit although each row may change a page, and must not delete more than is needed.
TrimLimits trim_limits(const core::Journal& journal) {
  constexpr std::size_t kPageBytes = 4096;
  const auto space = journal.space();
  return {space.fit_rows(kMaxTrimmedRows, kPageBytes), std::min(kMaxTrimmedBytes, space.commit_bytes)};
}

/// The ranges of offsets that no cursor needs, in ascending order.
std::vector<core::Transaction::Range> finished_ranges(const core::FlowRow& flow,
                                                      const std::vector<core::CursorRow>& cursors) {
  std::vector<std::pair<core::Offset, core::Offset>> needed{{flow.end, flow.end}};
  for (const auto& cursor : cursors) {
    const auto progress = Progress::decode(cursor.progress);
    for (const auto& pending : progress.pending) needed.emplace_back(pending.offset, pending.offset + 1);
    if (progress.next < cursor.end) needed.emplace_back(progress.next, cursor.end);
  }
  std::sort(needed.begin(), needed.end());
  std::vector<core::Transaction::Range> finished;
  core::Offset from = 0;
  for (const auto& [first, end] : needed) {
    if (from < first) finished.push_back({flow.id, from, first});
    from = std::max(from, end);
  }
  return finished;
}

std::int64_t undelivered_bytes(const std::vector<core::CursorRow>& cursors) {
  std::int64_t active = 0, parked = 0, steps = 0;
  for (const auto& cursor : cursors) {
    auto& largest = cursor.identity.kind == kStepsKind ? steps : cursor.parked ? parked : active;
    largest = std::max(largest, cursor.counts.pending_bytes);
  }
  return active + parked + steps;
}

}  // namespace

/// Age counts from the delivery, so that the receipts of a long backlog do not vanish as it drains.
Result<bool> Trimmer::is_older_than(const core::BatchRow& batch, core::Timestamp time) const {
  if (batch.appended_at > time) return false;
  for (const auto cursor : batch.targets) {
    FLEXI_TRY(const auto delivery, flow_.environment().journal.find_delivery(flow_.id(), cursor, batch.end - 1));
    if (delivery && delivery->at > time) return false;
  }
  return true;
}

Result<bool> Trimmer::stage_batches(const Retention& retention, core::Timestamp now, core::Transaction& transaction,
                                    std::vector<Range>& empty) const {
  const auto cursors = flow_.cursors();
  auto& flow = transaction.flows.emplace_back(flow_.row());
  const auto allowed_bytes = retention.age.count() == 0 ? 0 : undelivered_bytes(cursors) + retention.max_bytes;
  const auto limits = trim_limits(flow_.environment().journal);
  const auto stop_at_bytes = flow.bytes - limits.bytes;
  for (const auto& finished : finished_ranges(flow, cursors)) {
    FLEXI_TRY(const auto batches,
              flow_.environment().journal.list_batches(flow.id, finished.first,
                                                       std::min<std::size_t>(limits.rows + 2,
                                                                             finished.end - finished.first)));
    auto& range = empty.emplace_back(finished);
    for (const auto& batch : batches) {
      if (batch.first < finished.first) {
        range.first = batch.end;
        continue;
      }
      range.end = std::min(finished.end, batch.first);
      if (batch.end > finished.end) break;
      if (transaction.trimmed.size() == limits.rows || flow.bytes <= stop_at_bytes) return true;
      if (flow.bytes <= allowed_bytes) {
        FLEXI_TRY(const bool old, is_older_than(batch, now - retention.age));
        if (!old) return false;
      }
      transaction.trimmed.push_back({flow.id, batch.first, batch.end});
      flow.bytes -= batch.bytes;
      range.end = finished.end;
    }
  }
  return false;
}

Result<core::Offset> Trimmer::stage_inputs(const Retention& retention, core::Timestamp now,
                                           core::Transaction& transaction) const {
  const auto cursors = flow_.cursors();
  const auto steps =
      std::ranges::find(cursors, kStepsKind, [](auto& cursor) -> std::string_view { return cursor.identity.kind; });
  auto reached = inputs_trimmed_to_;
  if (steps == cursors.end() || !transaction.trimmed.empty()) return reached;
  const auto progress = Progress::decode(steps->progress);
  const auto finished_end = progress.pending.empty() ? progress.next : progress.pending.front().offset;
  if (reached >= finished_end) return reached;
  auto& flow = transaction.flows.back();
  const auto allowed_bytes = retention.age.count() == 0 ? 0 : undelivered_bytes(cursors) + retention.max_bytes;
  const auto limits = trim_limits(flow_.environment().journal);
  const auto stop_at_bytes = flow.bytes - limits.bytes;
  FLEXI_TRY(const auto batches, flow_.environment().journal.list_batches(flow.id, reached, limits.rows));
  for (const auto& batch : batches) {
    if (batch.end > finished_end || flow.bytes <= stop_at_bytes) break;
    if (batch.targets == Targets{steps->id}) {
      FLEXI_TRY(const bool is_due,
                flow.bytes > allowed_bytes ? Result<bool>(true) : is_older_than(batch, now - retention.age));
      if (!is_due) break;
      transaction.trimmed.push_back({flow.id, batch.first, batch.end});
      flow.bytes -= batch.bytes;
    }
    reached = batch.end;
  }
  return reached;
}

void Trimmer::warn_of_early_deletion() {
  const core::Diagnostics diagnostics(flow_.environment().diagnostics, flow_.row().action);
  diagnostics.report("retention-shortened"_code,
                     "the disk is nearly full, so delivered messages are deleted before their retention ends",
                     "enlarge the data folder's disk, or lower retention_max_bytes");
}

Result<bool> Trimmer::trim(const Retention& configured) {
  const auto& environment = flow_.environment();
  const bool needs_space = !DiskReserve(environment.journal).allows_history();
  const auto retention =
      needs_space ? Retention() : Retention{configured.age, configured.max_bytes / flow_.part_count()};
  FLEXI_TRY(auto lock, flow_.lock_journal());
  const auto now = environment.scheduler.now();
  core::Transaction transaction;
  std::vector<Range> empty;
  FLEXI_TRY(const bool more_batches, stage_batches(retention, now, transaction, empty));
  FLEXI_TRY(const auto inputs_end, stage_inputs(retention, now, transaction));
  for (const auto& cursor : flow_.cursors()) {
    if (cursor.counts.discarded == 0) continue;
    const auto before = needs_space ? now : now - std::max(retention.age, environment.limits.keep_ids);
    FLEXI_TRY(const auto rows, environment.journal.list_held({.state = core::HeldRow::State::discarded,
                                                              .cursor = cursor.id,
                                                              .before = {before, 0},
                                                              .limit = kMaxTrimmedRows}));
    for (const auto& row : rows) release(transaction, row);
  }
  // A flow that has never had a failure is spared the commit.
  const auto has_failed = [](auto& cursor) {
    return cursor.counts.redelivered + cursor.counts.dead + cursor.counts.discarded > 0;
  };
  if (now >= next_full_purge_ && std::ranges::any_of(flow_.cursors(), has_failed))
    transaction.expired_attempts.emplace_back(flow_.id(), now - std::max(retention.age, environment.limits.keep_ids));
  if (!transaction.trimmed.empty() || !transaction.released.empty() || !transaction.expired_attempts.empty()) {
    FLEXI_TRY(flow_.commit(transaction));
  }
  lock.reset();
  if (retention.age < configured.age && !transaction.trimmed.empty()) warn_of_early_deletion();
  FLEXI_TRY(const bool more_keys, purge(empty, now));
  const bool more_inputs = std::exchange(inputs_trimmed_to_, inputs_end) != inputs_end;
  return more_batches || more_inputs || more_keys || transaction.released.size() >= kMaxTrimmedRows;
}

Result<bool> Trimmer::purge(const std::vector<Range>& empty, core::Timestamp now) {
  if (now >= next_full_purge_) {
    purged_to_ = 0;
    next_full_purge_ = now + kFullPurgeInterval;
  }
  const auto& limits = flow_.environment().limits;
  const auto end = flow_.row().end;
  const auto below = end - std::min<core::Offset>(end, limits.max_kept_ids);
  for (auto range : empty) {
    range.first = std::max(range.first, purged_to_);
    if (range.first >= range.end) continue;
    FLEXI_TRY(purged_to_, flow_.environment().journal.purge(range, now - limits.keep_ids, below));
    if (purged_to_ < range.end) return purged_to_ - range.first >= kMaxTrimmedRows;
  }
  return false;
}

}  // namespace flexi::pipeline
