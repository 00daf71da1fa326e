// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "tables/read/row_chunk.hpp"

namespace flexi::tables {

/// Hands tables and ranges to the jobs, and their chunks to the source's thread. Lifetime/threads: any thread
class TaskQueue {
 public:
  /// @param wanted_ranges of each table
  TaskQueue(std::vector<std::size_t> wanted_ranges, std::size_t jobs);

  std::size_t wanted_ranges(std::size_t table) const { return wanted_ranges_[table]; }
  /// Ranges come before new tables. It waits while a table is being split. None: the job can end.
  std::optional<RangeTask> take_task();
  /// It returns as soon as all are taken.
  bool has_tasks_after(std::chrono::milliseconds delay);
  /// Offers all its ranges but the first to other jobs.
  /// @return the stored plan
  const RangePlan* add_plan(std::size_t table, RangePlan plan);
  /// No further table is begun, because the migration may concern those too.
  void abandon(std::size_t table);

  /// Blocks until the chunk is taken, so jobs take turns and none of their connections stalls.
  /// @return false: closed
  bool send(RowChunk chunk);
  std::optional<RowChunk> receive(std::chrono::milliseconds timeout);

  void end_job(core::Result<void> result);
  /// Once all jobs have ended, or one has failed.
  std::optional<core::Result<void>> outcome() const;
  void close();

 private:
  const std::vector<std::size_t> wanted_ranges_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<RangePlan> plans_;
  std::deque<RangeTask> ranges_;
  std::set<std::size_t> splitting_;
  std::deque<RowChunk> chunks_;
  std::size_t next_table_ = 0, received_ = 0, running_jobs_;
  std::optional<core::Error> failure_;
  bool is_closed_ = false;
};

}  // namespace flexi::tables
