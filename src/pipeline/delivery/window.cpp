// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/window.hpp"

#include <algorithm>
#include <utility>

#include "core/sequential_access.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

core::Error missing_records() {
  return core::internal("undelivered records are missing from the journal: restore a backup");
}

std::shared_ptr<const core::BatchRow> copy_of_record(const core::BatchRow& row, core::Offset offset) {
  auto batch = std::make_shared<core::Batch>();
  batch->add((*row.batch)[offset - row.first]);
  return std::make_shared<core::BatchRow>(core::BatchRow{
      .first = offset, .end = offset + 1, .appended_at = row.appended_at, .hops = row.hops, .batch = std::move(batch)});
}

}  // namespace

Window::Window(Flow& flow, core::RowId cursor)
    : flow_(flow), cursor_(cursor), progress_(Progress::decode(flow.cursor(cursor).progress)), unread_(progress_.next) {
}

Window::Item& Window::at(core::Offset offset) {
  return *std::partition_point(items_.begin(), items_.end(), [offset](auto& item) { return item.offset < offset; });
}

Result<void> Window::seek(core::Offset offset) {
  if (row_ && offset < row_->end) return core::ok();
  FLEXI_TRY(row_, flow_.read_for(cursor_, offset));
  if (!row_) return missing_records();
  return core::ok();
}

Window::Item& Window::add(core::Offset offset, Storage storage) {
  if (storage == Storage::copied && row_->batch->size() > 1) item_rows_.push_back(copy_of_record(*row_, offset));
  else if (item_rows_.empty() || item_rows_.back() != row_) item_rows_.push_back(row_);
  auto& item = items_.emplace_back();
  core::expect_writes_after(item);
  item.offset = offset;
  item.row = item_rows_.back().get();
  item.bytes = row_->batch->entry_bytes(offset - row_->first);
  bytes_ += item.bytes;
  return item;
}

void Window::extend_to_run(Item& item) {
  constexpr std::size_t kMinRows = 128;           // fewer do not pay for the round trips of a bulk load
  constexpr std::size_t kMaxRunBytes = 32 << 10;  // a transaction can end only between records
  const auto& batch = *item.row->batch;
  const auto first = item.offset - item.row->first;
  const auto rows = batch.cell_run_size(first);
  if (rows < kMinRows) return;
  may_have_runs_ = true;
  bytes_ -= item.bytes;
  for (; item.count < rows && item.bytes < kMaxRunBytes; ++item.count)
    item.bytes += batch.entry_bytes(first + item.count);
  bytes_ += item.bytes;
}

void Window::split_runs() {
  if (!may_have_runs_) return;
  may_have_runs_ = false;
  for (auto& item : std::exchange(items_, {})) {
    if (item.count == 1) {
      items_.push_back(std::move(item));
      continue;
    }
    for (auto offset = item.offset; offset < item.end(); ++offset)
      items_.push_back({.offset = offset,
                        .row = item.row,
                        .bytes = item.row->batch->entry_bytes(offset - item.row->first),
                        .outcome = item.outcome});
  }
}

Result<void> Window::fill(std::size_t max_records, std::size_t max_bytes, Storage storage) {
  if (storage != Storage::runs) split_runs();

  while (!restored_ && items_.size() < progress_.pending.size()) {
    const auto& [offset, failures] = progress_.pending[items_.size()];
    FLEXI_TRY(seek(offset));
    if (row_->first > offset) return missing_records();
    auto& item = add(offset, Storage::copied);
    if (failures.attempts > 0) item.edit_failures() = failures;
  }
  restored_ = true;

  const auto has_room = [&] { return items_.size() < max_records && bytes_ < max_bytes; };
  // EarlySteps advances an idle cursor past the records that it adds, so the end must be read first.
  const auto end = flow_.cursor_end(cursor_);
  if (items_.empty() && !flow_.environment().shared) unread_ = std::max(unread_, flow_.cursor_next(cursor_));
  while (unread_ < end && has_room()) {
    FLEXI_TRY(seek(unread_));
    const bool addressed = std::count(row_->targets.begin(), row_->targets.end(), cursor_) > 0;
    unread_ = addressed ? std::max(unread_, row_->first) : row_->end;
    while (unread_ < row_->end && has_room()) {
      auto& item = add(unread_, storage);
      if (storage == Storage::runs) extend_to_run(item);
      unread_ = item.end();
    }

    if (unread_ == row_->end) row_.reset();
  }
  return core::ok();
}

void Window::stage(core::Transaction& transaction) {
  const auto now = flow_.environment().scheduler.now();
  core::CursorCounts counts;
  core::DeliveryRow delivery{.flow = flow_.id(), .cursor = cursor_, .at = now};
  OutcomeRuns runs;
  const auto close_delivery = [&] {
    delivery.outcomes = runs.take();
    if (delivery.first < delivery.end) transaction.deliveries.push_back(delivery);
  };
  for (const auto& item : items_) {
    core::expect_reads_after(&item, sizeof item);
    if (item.outcome == Outcome::pending) continue;

    OutcomeRuns::Run run{item.outcome, item.failures ? item.failures->attempts : 0};
    switch (item.outcome) {
      case Outcome::delivered: counts.delivered += item.count; break;
      case Outcome::filtered: ++counts.filtered; break;
      case Outcome::expired:
        ++counts.expired;
        run.reason = "its caller's deadline passed first";
        break;
      case Outcome::discarded:
        ++counts.discarded;
        run.reason = item.failures->reason;
        break;
      case Outcome::moved: --counts.accepted; break;
      case Outcome::dead: {
        const auto entry = item.entry();
        hold(transaction,
             {.flow = flow_.id(),
              .cursor = cursor_,
              .id = entry.id(),
              .at = now,
              .attempts = item.failures->counted,
              .reason = item.failures->reason,
              .entry = entry.encode()});
        break;
      }
      case Outcome::pending: break;
    }
    counts.pending -= item.count;
    counts.pending_bytes -= static_cast<std::int64_t>(item.bytes);
    if (item.offset != delivery.end) {
      close_delivery();
      delivery.first = item.offset;
    }
    delivery.end = item.end();
    runs.add(run, item.count);
  }
  close_delivery();
  transaction.change(cursor_).added += counts;
  stage_progress(transaction);
}

void Window::stage_progress(core::Transaction& transaction) {
  // The untouched records at the end need no entries, because `next` covers them.
  const auto is_touched = [this](const Item& item) {
    return item.outcome != Outcome::pending || item.failures || item.offset < progress_.next;
  };
  const auto untouched = std::find_if(items_.rbegin(), items_.rend(), is_touched).base();
  progress_.next = untouched == items_.end() ? unread_ : untouched->offset;
  progress_.pending.clear();
  for (auto item = items_.begin(); item != untouched; ++item) {
    if (item->outcome != Outcome::pending) continue;
    for (auto offset = item->offset; offset < item->end(); ++offset)
      progress_.pending.push_back({offset, item->failures ? *item->failures : Failures{}});
  }
  transaction.change(cursor_).progress = progress_.encode();
}

void Window::committed() {
  std::erase_if(items_, [this](const Item& item) {
    core::expect_reads_after(&item, sizeof item);
    if (item.outcome != Outcome::pending) bytes_ -= item.bytes;
    return item.outcome != Outcome::pending;
  });
  release_unused_rows();
}

void Window::release_unused_rows() {
  auto item = items_.begin();
  for (auto& row : item_rows_) {
    const auto first = item;
    while (item != items_.end() && item->row == row.get()) ++item;
    if (item == first) row.reset();
  }
  std::erase(item_rows_, nullptr);
}

}  // namespace flexi::pipeline
