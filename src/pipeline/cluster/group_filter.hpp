// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>

#include "core/shared_journal.hpp"

namespace flexi::pipeline {

/// Recognises records that another member of a source's consumer group has committed but not acknowledged. It follows
/// the rows that those members' RedeliveryFilters store.
/// Lifetime/threads: used under the flow's journal lock, so that it misses no commit
class GroupFilter {
 public:
  /// @param own the lease whose slot is left out
  explicit GroupFilter(const core::LeaseRow& own) : source_(own.endpoint), slot_(static_cast<std::size_t>(own.slot)) {}

  core::Result<void> refresh(core::SharedJournal& journal);
  /// The batch without those records. Null: it has none.
  std::shared_ptr<const core::Batch> without_redeliveries(const core::Batch& batch) const;

 private:
  struct Hash {
    std::size_t operator()(const core::PositionId& id) const { return id.position ^ id.checksum; }
  };

  const core::RowId source_;
  const std::size_t slot_;
  std::vector<std::int64_t> next_serials_;  ///< by slot
  boost::unordered_flat_set<core::PositionId, Hash> ids_;
  std::size_t limit_ = 0;  ///< beyond it, the ids are loaded afresh, which drops those that their members have deleted
};

}  // namespace flexi::pipeline
