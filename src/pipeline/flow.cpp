// SPDX-License-Identifier: Apache-2.0
#include "pipeline/flow.hpp"

#include <algorithm>
#include <utility>

#include "pipeline/admin/disk_reserve.hpp"
#include "pipeline/cluster/generation.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

constexpr std::size_t kMaxCachedBatches = 1024;

}  // namespace

Flow::Flow(const Environment& environment, core::FlowRow row)
    : environment_(environment), id_(row.id), row_(std::move(row)) {}

core::FlowRow Flow::row() const {
  std::lock_guard lock(mutex_);
  return row_;
}

std::vector<core::CursorRow> Flow::cursors() const {
  std::lock_guard lock(mutex_);
  std::vector<core::CursorRow> rows;
  for (auto& [id, cursor] : cursors_) rows.push_back(cursor.row);
  return rows;
}

core::CursorRow Flow::cursor(core::RowId cursor) const {
  std::lock_guard lock(mutex_);
  return cursors_.at(cursor).row;
}

core::Offset Flow::cursor_end(core::RowId cursor) const {
  std::lock_guard lock(mutex_);
  return cursors_.at(cursor).row.end;
}

core::Offset Flow::cursor_next(core::RowId cursor) const {
  std::lock_guard lock(mutex_);
  return cursors_.at(cursor).next;
}

bool Flow::is_paused(core::RowId cursor) const {
  std::lock_guard lock(mutex_);
  return !cursors_.at(cursor).row.paused.empty();
}

Targets Flow::active_cursors() const {
  std::lock_guard lock(mutex_);
  Targets active;
  for (auto& [id, cursor] : cursors_)
    if (!cursor.row.parked) active.push_back(id);
  return active;
}

Targets Flow::input_cursors() const {
  std::lock_guard lock(mutex_);
  Targets destinations;
  for (const auto& [id, cursor] : cursors_) {
    if (cursor.row.parked) continue;
    if (cursor.row.identity.kind == kStepsKind) return {id};
    destinations.push_back(id);
  }
  return destinations;
}

Targets Flow::destination_cursors() const {
  auto cursors = active_cursors();
  std::erase_if(cursors, [this](auto cursor) { return is_for_steps({cursor}); });
  return cursors;
}

bool Flow::is_for_steps(const Targets& targets) const {
  std::lock_guard lock(mutex_);
  const auto found = targets.size() == 1 ? cursors_.find(targets.front()) : cursors_.end();
  return found != cursors_.end() && found->second.row.identity.kind == kStepsKind;
}

std::int64_t Flow::output_room() const {
  const auto limits = this->limits();
  const auto destinations = destination_cursors();
  if (!has_disk_space_for(destinations)) return 0;
  auto room = limits.max_messages;
  for (std::lock_guard lock(mutex_); const auto id : destinations) {
    const auto& counts = cursors_.at(id).row.counts;
    if (counts.pending_bytes + counts.held_bytes >= limits.max_bytes) return 0;
    room = std::min(room, limits.max_messages - counts.pending - counts.delayed - counts.dead);
  }
  return room;
}

bool Flow::has_disk_space_for(const Targets& targets) const {
  const DiskReserve reserve(environment_.journal);
  std::lock_guard lock(mutex_);
  return std::ranges::all_of(targets, [&](auto id) {
    return reserve.allows_growth_of(cursors_.at(id).row.counts.pending_bytes);
  });
}

Limits Flow::limits() const {
  auto limits = environment_.limits;
  limits.max_messages = std::max<std::int64_t>(limits.max_messages, raised_quota_);
  limits.max_bytes = std::max<std::int64_t>(limits.max_bytes, raised_quota_);
  limits.max_messages = std::max<std::int64_t>(limits.max_messages / part_count_, 1);
  limits.max_bytes = std::max<std::int64_t>(limits.max_bytes / part_count_, 1);
  return limits;
}

void Flow::set_draining(bool is_draining) {
  if (is_draining_.exchange(is_draining) == is_draining) return;
  Tasks senders;
  for (const std::lock_guard lock(mutex_); const auto& [id, cursor] : cursors_)
    if (cursor.task) senders.push_back(cursor.task);
  for (const auto& task : senders) task->wake();
}

QuotaStatus Flow::quota() const {
  const auto limits = this->limits();

  const DiskReserve reserve(environment_.journal);
  std::lock_guard lock(mutex_);
  QuotaStatus quota{.action = row_.action, .disk_full = !reserve.allows_input()};
  for (auto& [id, cursor] : cursors_) {
    if (cursor.row.parked) continue;
    const auto& counts = cursor.row.counts;
    quota.messages = std::max(quota.messages, counts.pending + counts.delayed + counts.dead);
    quota.bytes = std::max(quota.bytes, counts.pending_bytes + counts.held_bytes);
    quota.disk_full |= !reserve.allows_growth_of(counts.pending_bytes);
    quota.dead_letters_fill_disk |= reserve.is_taken_by_dead_letters(counts);
  }
  quota.messages += reserved_messages_;
  quota.bytes += reserved_bytes_;
  quota.full = quota.disk_full || quota.messages >= limits.max_messages || quota.bytes >= limits.max_bytes;
  quota.fill = std::max(static_cast<double>(quota.messages) / static_cast<double>(limits.max_messages),
                        static_cast<double>(quota.bytes) / static_cast<double>(limits.max_bytes));
  quota.journal_bytes = row_.bytes;
  return quota;
}

std::int64_t Flow::least_pending_bytes() const {
  const auto inputs = input_cursors();
  std::lock_guard lock(mutex_);
  auto least = std::numeric_limits<std::int64_t>::max();
  for (const auto id : inputs)
    if (std::ranges::count(collecting_, id) == 0) least = std::min(least, cursors_.at(id).row.counts.pending_bytes);
  return least;
}

void Flow::set_collecting(core::RowId cursor, bool collecting) {
  std::lock_guard lock(mutex_);
  std::erase(collecting_, cursor);
  if (collecting) collecting_.push_back(cursor);
}

void Flow::set_failing(core::RowId cursor, bool is_failing) {
  std::lock_guard lock(mutex_);
  std::erase(failing_, cursor);
  if (is_failing) failing_.push_back(cursor);
}

std::vector<CursorLoad> Flow::loads() const {
  std::lock_guard lock(mutex_);
  std::vector<CursorLoad> loads;
  for (const auto& [id, cursor] : cursors_) {
    const auto& row = cursor.row;
    if (row.parked) continue;
    loads.push_back({.id = id,
                     .pending = row.counts.pending,
                     .finished = row.counts.accepted - row.counts.pending,
                     .is_steps = row.identity.kind == kStepsKind,
                     .is_paused = !row.paused.empty(),
                     .is_failing = std::ranges::count(failing_, id) > 0,
                     .is_collecting = std::ranges::count(collecting_, id) > 0});
  }
  return loads;
}

Result<std::unique_ptr<core::SharedJournal::Lock>> Flow::lock_journal() {
  if (!environment_.shared) return nullptr;
  FLEXI_TRY(auto lock, environment_.shared->lock({&id_, 1}));
  if (lock->state.flows.empty() || !has_generation(lock->state, generation_of(row().version)))
    return other_generation();
  apply({}, lock->state);
  return lock;
}

Result<void> Flow::commit(const core::Transaction& transaction) {
  FLEXI_TRY(const auto changed, environment_.commit(transaction));
  apply(transaction, changed);
  return core::ok();
}

void Flow::apply(const core::Transaction& transaction, const core::Journal::Snapshot& changed) {
  const bool must_trim = !DiskReserve(environment_.journal).allows_history();
  Tasks with_work;
  {
    std::lock_guard lock(mutex_);
    // A poll may have shown this commit already, but only the cache has the records of an unwritten batch.
    const bool has_unwritten = std::ranges::any_of(transaction.batches, [](auto& row) { return !row.locator.empty(); });
    if (!environment_.shared) apply_changes(transaction, with_work);
    else if (!replace_rows(changed, with_work) && !has_unwritten) return;
    for (auto& batch : transaction.batches) {
      if (batch.flow != id_) continue;
      cache_.push_back(std::make_shared<const core::BatchRow>(batch));
      cached_bytes_ += batch.bytes;
    }
    if ((must_trim || is_writer_waiting_) && writer_) with_work.push_back(writer_);
    evict_cached_batches();
    ++version_;
  }
  for (auto& task : with_work) task->wake();
  notify();
}

bool Flow::reset(std::uint64_t generation, const core::Journal::Snapshot& stored) {
  std::lock_guard lock(mutex_);
  const auto former = std::exchange(cursors_, {});
  const auto shift = (generation - generation_of(row_.version)) << core::SharedJournal::kGenerationShift;
  row_ = {.id = id_, .version = generation << core::SharedJournal::kGenerationShift};
  cache_.clear();
  cached_bytes_ = 0;
  Tasks unused;  // configuring the flow wakes its writer
  replace_rows(stored, unused);
  ++version_;
  return std::ranges::any_of(former, [&](const auto& entry) {
    const auto found = cursors_.find(entry.first);
    return found == cursors_.end() || found->second.row.version < entry.second.row.version + shift;
  });
}

void Flow::apply_changes(const core::Transaction& transaction, Tasks& with_work) {
  for (auto& row : transaction.flows)
    if (row.id == id_) row_ = row;
  for (auto& row : transaction.cursors) {
    if (row.flow != id_) continue;
    auto& known = cursors_.try_emplace(row.id, Cursor{row}).first->second.row;
    known.identity = row.identity;
    known.parked = row.parked;
  }
  for (auto& pause : transaction.pauses) {
    const auto found = cursors_.find(pause.endpoint);
    if (found == cursors_.end()) continue;
    found->second.row.paused = pause.reason;
    if (found->second.task) with_work.push_back(found->second.task);
  }
  for (auto& change : transaction.changes) {
    const auto found = cursors_.find(change.cursor);
    if (found == cursors_.end()) continue;
    auto& [row, task, next] = found->second;
    row.counts += change.added;
    if (change.progress) {
      row.progress = *change.progress;
      next = Progress::decode_next(row.progress);
    }
    if (change.end > row.end && task) with_work.push_back(task);
    row.end = std::max(row.end, change.end);
  }
}

bool Flow::replace_rows(const core::Journal::Snapshot& changed, Tasks& with_work) {
  const auto generation = generation_of(row_.version);
  bool replaced = false;
  for (const auto& row : changed.flows) {
    if (row.id != id_ || row.version <= row_.version || generation_of(row.version) != generation) continue;
    row_ = row;
    replaced = true;
  }
  for (const auto& row : changed.cursors) {
    if (row.flow != id_ || generation_of(row.version) != generation) continue;
    auto& [known, task, next] = cursors_[row.id];
    if (row.version <= known.version) continue;
    if (task && (row.end > known.end || row.paused != known.paused)) with_work.push_back(task);
    if (writer_ && (row.counts.delayed > 0 || waiters_.size() > 0)) with_work.push_back(writer_);
    known = row;
    next = Progress::decode_next(row.progress);
    replaced = true;
  }
  return replaced;
}

void Flow::evict_cached_batches() {
  const bool has_waiting_inputs = std::ranges::any_of(cursors_, [](auto& entry) {
    const auto& row = entry.second.row;
    return !row.parked && row.identity.kind == kStepsKind && row.counts.pending > 0;
  });
  while (!cache_.empty()) {
    const auto& oldest = *cache_.front();
    const bool unread = std::any_of(oldest.targets.begin(), oldest.targets.end(), [&](auto target) {
      return cursors_.at(target).next < oldest.end;
    });
    if (unread && !oldest.locator.empty() && oldest.end > written_end_) return;
    if (unread && cached_bytes_ <= (has_waiting_inputs ? kMaxCachedBytesWithSteps : kMaxCachedBytes) &&
        cache_.size() <= kMaxCachedBatches)
      return;
    cached_bytes_ -= oldest.bytes;
    cache_.pop_front();
  }
}

/// The batches of other processes are missing from the cache.
std::shared_ptr<const core::BatchRow> Flow::find_cached(core::Offset offset) const {
  std::lock_guard lock(mutex_);
  const auto cached =
      std::partition_point(cache_.begin(), cache_.end(), [offset](auto& batch) { return batch->end <= offset; });
  return cached != cache_.end() && (*cached)->first <= offset ? *cached : nullptr;
}

Result<std::shared_ptr<const core::BatchRow>> Flow::read_for(core::RowId cursor, core::Offset offset) const {
  constexpr std::size_t kMaxListed = 512;
  // Only steps make most batches those of another cursor.
  for (std::size_t limit = 4; !find_cached(offset) && is_for_steps(input_cursors());
       limit = std::min(4 * limit, kMaxListed)) {
    FLEXI_TRY(const auto rows, environment_.journal.list_batches(id_, offset, limit));
    if (rows.empty()) break;
    for (const auto& row : rows)
      if (std::ranges::count(row.targets, cursor) > 0) return read(row.first);
    offset = rows.back().end;
  }
  return read(offset);
}

Result<std::shared_ptr<const core::BatchRow>> Flow::read(core::Offset offset) const {
  if (auto cached = find_cached(offset)) return cached;
  FLEXI_TRY(auto stored, environment_.journal.read(id_, offset));
  return stored ? std::make_shared<const core::BatchRow>(std::move(*stored)) : nullptr;
}

void Flow::mark_written(core::Offset end) {
  std::lock_guard lock(mutex_);
  written_end_ = end;
}

bool Flow::delivers_from_cache() const {
  std::lock_guard lock(mutex_);
  return std::ranges::all_of(cursors_, [](const auto& entry) {
    const auto& cursor = entry.second;
    return cursor.row.parked || (cursor.task && cursor.row.identity.kind != kStepsKind);
  });
}

void Flow::set_openers(std::map<core::RowId, Opener> by_source) {
  std::lock_guard lock(mutex_);
  openers_ = std::move(by_source);
}

Flow::Opener Flow::opener_of(core::RowId source) const {
  std::lock_guard lock(mutex_);
  return openers_.contains(source) ? openers_.at(source) : nullptr;
}

void Flow::subscribe(core::RowId cursor, std::shared_ptr<Scheduler::Task> task) {
  std::lock_guard lock(mutex_);
  cursors_.at(cursor).task = std::move(task);
}

void Flow::subscribe_writer(std::shared_ptr<Scheduler::Task> task) {
  std::lock_guard lock(mutex_);
  writer_ = std::move(task);
}

bool Flow::wait(std::chrono::milliseconds timeout, const std::function<bool()>& ready) const {
  std::unique_lock lock(wait_mutex_);
  return changed_.wait_for(lock, timeout, ready);
}

void Flow::notify() const {
  {
    std::lock_guard lock(wait_mutex_);
  }  // a waiter is now either before its check or asleep
  changed_.notify_all();
}

}  // namespace flexi::pipeline
