// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/unwritten_batches.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/cluster/part_recovery.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

namespace {

/// Two of the largest deliveries, so that the next is complete when one ends.
constexpr std::int64_t kMaxUnwrittenBacklog = kMaxCachedBytes;
constexpr std::chrono::seconds kDestinationStallTime{3};
/// A commit rewrites several pages however little it adds. A full batch means that the source has more.
constexpr std::size_t kLocatorsPerCommit = 4;
constexpr std::chrono::milliseconds kMaxLocatorWait{250};

bool has_locator(const SourceBatch& batch) { return !batch.locator.empty(); }

bool is_held_up(const core::CursorRow& cursor) {
  return !cursor.parked && (!cursor.paused.empty() || !Progress::decode(cursor.progress).pending.empty());
}

bool is_flowing(const Flow& flow, std::span<const core::CursorRow> cursors) {
  return std::ranges::none_of(cursors, is_held_up) && (!flow.environment().shared || flow.delivers_from_cache());
}

bool has_large_backlog(const core::CursorRow& cursor) {
  return !cursor.parked && cursor.counts.pending_bytes >= kMaxUnwrittenBacklog;
}

}  // namespace

bool is_unfinished(const core::BatchRow& row, std::span<const core::CursorRow> cursors) {
  const auto is_in_row = [&row](const auto& pending) {
    return pending.offset >= row.first && pending.offset < row.end;
  };
  return std::ranges::any_of(cursors, [&](const core::CursorRow& cursor) {
    if (std::ranges::count(row.targets, cursor.id) == 0) return false;
    const auto progress = Progress::decode(cursor.progress);
    return progress.next < row.end || std::ranges::any_of(progress.pending, is_in_row);
  });
}

void UnwrittenBatches::forget_finished(std::span<const core::CursorRow> cursors) {
  const auto forgotten = std::erase_if(rows_, [cursors](const auto& row) { return !is_unfinished(row, cursors); });
  if (forgotten > 0) progressed_at_ = flow_.environment().scheduler.now();
}

bool UnwrittenBatches::plan(std::deque<SourceBatch>& queue) {
  const auto earlier_deadline = std::exchange(deadline_, Scheduler::kWhenWoken);
  if (queue.empty() || (rows_.empty() && std::ranges::none_of(queue, has_locator))) return true;
  const auto cursors = flow_.cursors();
  forget_finished(cursors);
  const bool is_backlogged = std::ranges::any_of(cursors, has_large_backlog);
  if (is_backlogged && !rows_.empty()) return false;

  const bool is_shared = flow_.environment().shared != nullptr, may_locate = is_flowing(flow_, cursors);
  // After a takeover or a stall, the backlog must shrink, or all later batches would be written too.
  const auto has_enough = [](const auto& cursor) { return cursor.parked || has_large_backlog(cursor); };
  if (is_shared && may_locate && std::ranges::all_of(cursors, has_enough)) return false;
  is_active_ = !is_backlogged && may_locate && DiskReserve(flow_.environment().journal).allows_large_commits();
  if (!is_active_)
    for (auto& batch : queue) batch.locator.clear();
  const auto now = flow_.environment().scheduler.now();
  const bool expects_more = queue.size() < kLocatorsPerCommit && has_locator(queue.back()) && !flow_.quota().full;
  if (is_shared || !expects_more || now >= earlier_deadline) return true;
  deadline_ = std::min(earlier_deadline, now + kMaxLocatorWait);
  return false;
}

void UnwrittenBatches::committed(const core::Transaction& transaction) {
  for (const auto& row : transaction.batches) {
    if (row.locator.empty()) continue;
    if (rows_.empty()) progressed_at_ = row.appended_at;
    rows_.push_back(row);
  }
}

core::Result<void> UnwrittenBatches::maintain() {
  if (rows_.empty()) return core::ok();
  const auto cursors = flow_.cursors();
  forget_finished(cursors);
  const bool is_stalled = flow_.environment().scheduler.now() >= progressed_at_ + kDestinationStallTime;
  if (is_stalled || !is_flowing(flow_, cursors)) return write_all();
  return core::ok();
}

std::vector<std::string> UnwrittenBatches::locators() {
  forget_finished(flow_.cursors());
  std::vector<std::string> all;
  for (const auto& row : rows_) all.push_back(row.locator);
  return all;
}

core::Result<void> UnwrittenBatches::write_all() {
  forget_finished(flow_.cursors());  // their rows may have been trimmed
  if (flow_.environment().shared && !rows_.empty()) {
    FLEXI_TRY(replace_locators(flow_, std::vector(rows_.begin(), rows_.end())));
    flow_.mark_written(rows_.back().end);
    rows_.clear();
  }
  for (; !rows_.empty(); rows_.pop_front()) {
    auto row = rows_.front();
    row.locator.clear();
    // The mirror of the flow already has this row.
    FLEXI_TRY(flow_.environment().journal.commit({.batches = {row}, .trimmed = {{row.flow, row.first, row.end}}}));
    flow_.mark_written(row.end);
  }
  return core::ok();
}

}  // namespace flexi::pipeline
