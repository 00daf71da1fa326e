// SPDX-License-Identifier: Apache-2.0
#include "tables/write/snapshot_guard.hpp"

#include <algorithm>
#include <cstdint>

namespace flexi::tables {

using core::Result;
using drivers::changes::SourceMark;

Result<bool> SnapshotGuard::has_rows(const Table& table) {
  FLEXI_TRY(table.target.flush());
  return store_.has_rows(table.name);
}

Result<void> SnapshotGuard::check_keyless(const Table& table, std::string_view lsn, const core::Outgoing& outgoing) {
  if (lsn.empty() || table.checked.snapshot == lsn) return core::ok();
  const auto mark = store_.snapshot_mark(table.name, std::string(lsn));
  if (outgoing.by_id && mark.offset) return core::ok();  // a replay, whose mark may have been replaced
  table.checked.snapshot = lsn;
  const auto name = "snapshot:" + std::string(writer_) + ":" + mark.name;
  FLEXI_TRY(const auto marks, store_.load_cursors(name));
  if (marks.contains(name) && (!mark.offset || mark.offset == marks.at(name).last_offset)) return core::ok();
  FLEXI_TRY(const bool would_repeat, has_rows(table));
  if (!would_repeat) return store_.save_cursor(name, {.last_offset = mark.offset.value_or(-1)});
  return core::not_found(
      "a new snapshot would repeat its rows, and without a key that would duplicate them. To fix it: " +
      store_.clear_statement(table.name));
}

Result<void> SnapshotGuard::check_keyed(const Table& table, SourceMark mark) {
  if (writer_.empty() || table.checked.sources.contains(mark)) return core::ok();
  table.checked.sources.insert(mark);
  if (!marks_) {
    FLEXI_TRY(marks_, store_.load_cursors(drivers::changes::kMarkPrefix));
  }
  const auto name = drivers::changes::mark_name(store_.canonical_name(table.name));
  auto& row = (*marks_)[name];
  const SourceMark stored{.source = std::max<std::int64_t>(row.last_offset, 0), .snapshot = row.accepted_until};
  FLEXI_TRY(const auto next, divergence_.check_source(table.name, stored, mark, [&] { return has_rows(table); }));
  if (!next) return core::ok();
  row = {.last_offset = next->source, .accepted_until = next->snapshot};
  return store_.save_cursor(name, row);
}

}  // namespace flexi::tables
