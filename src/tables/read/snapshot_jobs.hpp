// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the snapshots of several tables, and the key ranges of large ones, on several connections.
//
// Invariant: a table's definition and truncate come before its rows, and a range's rows keep their order.
// Invariant: a job holds one table's lock at a time, and meanwhile waits for no job that waits for a lock.
// Recovery: the position has the unread ranges of each table, so a later run continues them with any number of jobs.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <thread>
#include <vector>

#include "runtime/config/options.hpp"
#include "tables/read/snapshot_ports.hpp"

namespace flexi::tables {

inline constexpr std::int64_t kMaxSnapshotJobs = 16;
void describe_jobs_option(runtime::OptionVisitor& v, std::int64_t& jobs);

/// The indexes of the tables, for a source that may begin them in any order. The largest come first, except after a
/// few small ones, which a mirror then creates in the same transaction.
std::vector<std::size_t> fastest_order(std::span<const std::uint64_t> estimated_rows);

/// Lifetime/threads: the source's thread; it runs once
class SnapshotJobs {
 public:
  /// Called on each further job's thread. If it fails, the other jobs do its share.
  using OpenReader = std::function<core::Result<std::unique_ptr<RangeReader>>()>;

  /// @param jobs the option
  /// @param estimated_rows of each table
  SnapshotJobs(core::Intake& intake, std::int64_t jobs, std::span<const std::uint64_t> estimated_rows);

  /// How many there is work for. A single job runs on the source's thread.
  std::size_t count() const { return count_; }
  /// For the readers' connections. Any thread may call it while this object lives.
  std::function<bool()> interrupted() const;
  /// It returns early after a table has been abandoned.
  /// @param first begins with table 0
  /// @return cancelled if the intake is stopping
  core::Result<void> run(RangeReader& first, const OpenReader& open_further, SnapshotSink& sink);

 private:
  core::Intake& intake_;
  std::vector<std::size_t> wanted_ranges_;
  std::size_t count_ = 1;
  bool may_need_one_job_ = false;
  const std::thread::id source_thread_ = std::this_thread::get_id();
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace flexi::tables
