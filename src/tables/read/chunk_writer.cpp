// SPDX-License-Identifier: Apache-2.0
#include "tables/read/chunk_writer.hpp"

#include <algorithm>
#include <utility>

namespace flexi::tables {

namespace {

constexpr std::size_t kMaxGroupTables = 32, kMaxGroupBytes = 2 << 20;
constexpr std::chrono::seconds kMaxGroupDelay{1};

}  // namespace

void ChunkWriter::write(const RowChunk& chunk) {
  const auto table = chunk.task.table;
  if (is_stopped() || abandoned_.contains(table)) return;
  if (chunk.end == RowChunk::End::altered) {
    abandoned_.insert(table);
    open_.erase(table);
    sink_.abandon(table);
  } else {
    begin(chunk.task);
    add_rows(chunk);
  }
  if (chunk.end != RowChunk::End::none && !is_stopped()) push();
}

void ChunkWriter::collect(RowChunk chunk) {
  const bool is_new = !open_.contains(chunk.task.table);
  const bool is_whole = is_new && chunk.end == RowChunk::End::of_range && chunk.task.plan->ranges.size() == 1;
  if (!is_whole) {
    if (is_new && chunk.end != RowChunk::End::altered && !abandoned_.contains(chunk.task.table)) {
      begin_group();
      begin(chunk.task);  // its definition joins theirs
    }
    if (is_new) flush();
    return write(chunk);
  }
  if (group_.empty()) group_due_ = std::chrono::steady_clock::now() + kMaxGroupDelay;
  group_bytes_ += chunk.bytes();
  group_.push_back(std::move(chunk));
  // A mirror creates its own tables at the first definition, which it can do while the others are read.
  if (!has_pushed_ || group_.size() >= kMaxGroupTables || group_bytes_ >= kMaxGroupBytes) flush();
}

void ChunkWriter::flush_if_due() {
  if (std::chrono::steady_clock::now() >= group_due_) flush();
}

void ChunkWriter::flush() {
  if (group_.empty()) return;
  begin_group();
  for (const auto& chunk : group_) add_rows(chunk);
  if (!is_stopped()) push();
  group_.clear();
  group_bytes_ = 0;
}

void ChunkWriter::begin_group() {
  std::ranges::sort(group_, {}, [](const RowChunk& chunk) { return chunk.task.table; });
  for (const auto& chunk : group_) begin(chunk.task);
}

void ChunkWriter::begin(const RangeTask& task) {
  if (is_stopped() || open_.contains(task.table)) return;
  auto& table = open_[task.table];
  table.is_resumable = task.plan->is_resumable;
  for (std::size_t i = 0; i < task.plan->ranges.size(); ++i) table.unread[i] = task.plan->ranges[i];
  const bool has_room = sink_.begin(task.table);
  note_unread(task.table);
  if (!has_room || intake_.stopping()) push();
}

void ChunkWriter::add_rows(const RowChunk& chunk) {
  if (is_stopped()) return;
  const auto& task = chunk.task;
  auto& table = open_.at(task.table);
  chunk.for_each_row([&](SnapshotRow row, bool is_last) {
    const bool has_room = sink_.add(task.table, row);
    if (table.is_resumable && (is_last || !has_room)) {
      table.unread.at(task.range).after = sink_.key_of(task.table, row);
      note_unread(task.table);
    }
    if (has_room) return true;
    push();
    return !is_stopped();
  });
  if (chunk.end == RowChunk::End::of_range && !is_stopped()) end_range(task);
}

void ChunkWriter::end_range(const RangeTask& task) {
  auto& unread = open_.at(task.table).unread;
  unread.erase(task.range);
  if (!unread.empty()) return note_unread(task.table);
  open_.erase(task.table);
  sink_.finish(task.table);
}

void ChunkWriter::note_unread(std::size_t table) {
  const auto& state = open_.at(table);
  if (!state.is_resumable) return;
  KeyRanges ranges;
  for (const auto& [index, range] : state.unread) ranges.push_back(range);
  sink_.note_unread(table, std::move(ranges));
}

void ChunkWriter::push() {
  const bool resumes = std::ranges::all_of(open_, [](const auto& entry) { return entry.second.is_resumable; });
  const bool is_taken = sink_.push(resumes ? core::Resumable::yes : core::Resumable::no);
  has_pushed_ = true;
  is_refused_ |= !is_taken;
}

}  // namespace flexi::tables
