// SPDX-License-Identifier: Apache-2.0
#pragma once

// Invariant: at each push, the position has exactly the ranges whose rows have not been added.

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "tables/read/row_chunk.hpp"

namespace flexi::tables {

/// Passes the chunks of all jobs to a sink. It does nothing once the intake is stopping.
/// Lifetime/threads: the source's thread
class ChunkWriter {
 public:
  ChunkWriter(const core::Intake& intake, SnapshotSink& sink) : intake_(intake), sink_(sink) {}

  void write(const RowChunk& chunk);
  /// Likewise, but holds back a chunk that is a whole table. The definitions of such tables are written together and
  /// before their rows, so a mirror needs two transactions for the group instead of two for each table.
  void collect(RowChunk chunk);
  void flush_if_due();
  void flush();
  bool is_stopped() const { return is_refused_ || intake_.stopping(); }

 private:
  struct OpenTable {
    bool is_resumable = false;
    std::map<std::size_t, KeyRange> unread{};
  };

  void begin_group();
  void begin(const RangeTask& task);
  void add_rows(const RowChunk& chunk);
  void end_range(const RangeTask& task);
  void note_unread(std::size_t table);
  void push();

  const core::Intake& intake_;
  SnapshotSink& sink_;
  std::map<std::size_t, OpenTable> open_;
  std::set<std::size_t> abandoned_;
  std::vector<RowChunk> group_;
  std::size_t group_bytes_ = 0;
  std::chrono::steady_clock::time_point group_due_;
  bool has_pushed_ = false, is_refused_ = false;
};

}  // namespace flexi::tables
