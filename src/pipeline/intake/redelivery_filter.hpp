// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <deque>
#include <vector>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// Recognises records that a server sends again because a crash or a broken connection came between our commit and the
/// acknowledgement.
///
/// Only the last records of a run can be unacknowledged, so it keeps the last ids of each recent run; a later run does
/// not displace them, because they may return after any number of others. It compares whole ids rather than ranges of
/// positions, so that different records at the positions that a restored server reuses are not dropped.
///
/// Lifetime/threads: the source's thread
class RedeliveryFilter {
 public:
  /// @param rows in ascending order of serial; those of other slots are ignored
  RedeliveryFilter(core::RowId source, std::int64_t slot, std::vector<core::SeenRow> rows);

  /// Forgets the ids that were added since the last take_changes(), and begins a new run.
  void begin_run();
  /// @return false: it is a redelivery
  bool add(const core::PositionId& id);
  /// The rows to commit with the batch.
  std::vector<core::SeenRow> take_changes();

 private:
  struct Hash {
    std::size_t operator()(const core::PositionId& id) const { return id.position ^ id.checksum; }
  };
  void forget(const std::vector<core::PositionId>& ids);

  core::SeenRow open_;
  std::deque<core::SeenRow> earlier_runs_, this_run_;
  std::size_t earlier_ids_ = 0, this_run_ids_ = 0;
  boost::unordered_flat_map<core::PositionId, std::uint32_t, Hash> occurrences_;
};

}  // namespace flexi::pipeline
