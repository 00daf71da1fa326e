// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pairs a table's rows with its source's by their hashes, in whatever order they come. Rows that have the same order
// meet at the head of a queue, and others that arrive at about the same time meet in a hash table. The rest wait in the
// partitions of a temporary file, as in a grace hash join.

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "core/result.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::tables {

/// Each row matches at most one of the other side.
/// Lifetime/threads: one thread
class RowMatcher {
 public:
  static constexpr std::int64_t kUsualWindow = 200'000;

  /// @param window how many of the table's rows wait in memory
  explicit RowMatcher(std::size_t window = kUsualWindow) : window_(window) {}

  /// Whether more of the table should be added first. Its scan gains on the source, because the table also has the rows
  /// that the source has deleted.
  static bool is_scan_behind(std::int64_t stored_rows, std::int64_t source_rows) {
    constexpr std::int64_t kLeadRows = 8'192, kRowsPerGain = 32, kMaxGain = kUsualWindow / 4;
    return stored_rows < kLeadRows + source_rows + std::min(source_rows / kRowsPerGain, kMaxGain);
  }

  // After a failure of the file, these go on, and finish() returns the error.
  /// @param id any number
  void add_stored(std::uint64_t hash, std::uint64_t id);
  /// @return whether it has been matched already
  bool add_source(std::uint64_t hash);
  /// A source's row that has no hash.
  void add_changed() { is_changed_.push_back(true); }

  /// @param visit gets the id of each stored row without a match
  /// @return for each of the source's rows, whether it has none
  core::Result<std::vector<bool>> finish(const std::function<core::Result<void>(std::uint64_t id)>& visit);
  std::uint64_t matched_count() const { return matched_; }

 private:
  struct Entry {
    std::uint64_t hash, id;
  };
  struct Partition {
    std::vector<Entry> recent{};
    std::vector<runtime::ExtentFile::Extent> spilled{};
  };
  using Partitions = std::vector<Partition>;
  static constexpr std::size_t kPartitions = 256;

  bool take_match(std::uint64_t hash);
  void add_unmatched(Entry stored);
  /// Moves so many rows from the queue to the hash table.
  void pass_over(std::size_t count);
  void set_aside(Partitions& partitions, Entry entry);
  void empty_window();
  core::Result<void> for_each(const Partition& partition, const std::function<void(Entry)>& visit) const;

  const std::size_t window_;
  std::deque<Entry> queue_;   ///< the stored rows that the source has not reached
  std::uint64_t misses_ = 0;  ///< in succession
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> unmatched_;  ///< the ids of stored rows, by their hashes
  std::vector<std::uint64_t> repeated_;                                ///< the ids of those whose hash is not their own
  Partitions stored_ = Partitions(kPartitions), source_ = Partitions(kPartitions);
  runtime::ExtentFile file_;
  core::Result<void> written_ = core::ok();
  std::vector<bool> is_changed_;
  std::uint64_t matched_ = 0;
};

}  // namespace flexi::tables
