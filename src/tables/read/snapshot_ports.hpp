// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a database supplies to SnapshotJobs. Tables are numbered from 0, in the order in which they are begun.

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "core/source.hpp"
#include "tables/read/key_range.hpp"

namespace flexi::tables {

/// As the server has sent it. All rows of a table have the same number of cells, at least one.
using SnapshotRow = std::span<const std::optional<std::string_view>>;

struct RangePlan {
  KeyRanges ranges{KeyRange()};
  bool is_resumable = false;  ///< rows come in the order of their key, and a later snapshot may continue after any
};

/// One connection. Lifetime/threads: one job's thread, so it uses neither the intake nor the position
class RangeReader {
 public:
  /// @return whether to continue
  using RowHandler = std::function<bool(SnapshotRow)>;

  virtual ~RangeReader() = default;
  /// Keeps migrations away until unlock().
  /// @return false: the table has been altered, and needs a newer snapshot
  virtual core::Result<bool> lock(std::size_t table) = 0;
  /// Called once for each table, after its first lock(). What it stores about the table is visible to all later calls,
  /// also of other readers and the sink.
  /// @param wanted_ranges applies unless an earlier snapshot is resumed
  virtual core::Result<RangePlan> plan(std::size_t table, std::size_t wanted_ranges) = 0;
  /// @return as lock()
  virtual core::Result<bool> scan(std::size_t table, const KeyRange& range, const RowHandler& handle) = 0;
  virtual core::Result<void> unlock() = 0;
  /// Ends the transaction.
  virtual core::Result<void> close() = 0;
};

/// Makes the events, and keeps the position.
/// Lifetime/threads: the source's thread
class SnapshotSink {
 public:
  virtual ~SnapshotSink() = default;
  /// Adds the table's definition and truncate, unless it is resumed.
  /// @return as Intake::add()
  virtual bool begin(std::size_t table) = 0;
  virtual bool add(std::size_t table, SnapshotRow row) = 0;
  /// Only of a resumable table, as is the next.
  virtual KeyValues key_of(std::size_t table, SnapshotRow row) = 0;
  virtual void note_unread(std::size_t table, KeyRanges ranges) = 0;
  virtual void finish(std::size_t table) = 0;
  /// It has been altered, possibly before begin(), and must start again.
  virtual void abandon(std::size_t table) = 0;
  /// @return as Intake::push_in_snapshot()
  virtual bool push(core::Resumable resumable) = 0;
};

}  // namespace flexi::tables
