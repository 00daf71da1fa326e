// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "tables/sync_state.hpp"

namespace flexi::engine {

/// @param harm "delete 3 rows"
core::Error foreign_rows_error(const tables::SyncState& last, const tables::SyncOrigin& source,
                               const std::string& harm);

/// Decides whether a run would delete or overwrite rows that did not come from its source. Rows are not marked, so it
/// judges by the last run's source and row count.
struct ForeignRows {
  const tables::SyncState& last;
  const tables::SyncOrigin& source;
  std::int64_t old_rows = 0;
  std::int64_t matched = 0, updated = 0;  ///< the old rows whose key the source has, and those of them that differ
  std::int64_t deleted = 0;
  bool has_key = false;
  bool was_written = false;  ///< the table's row count has changed since the last run
  bool reads_files = false;  ///< which --keep lets supersede each other
  bool collects = false;     ///< the command has --keep

  /// Whether there may be some among the rows that the source lacks.
  bool may_be_unmatched() const;
  /// For a run without --force.
  /// @return conflict
  core::Result<void> refuse_harm() const;
  /// Among all old rows.
  bool may_have_any() const;
  /// Whether it may have rows that no run has inserted. Matching such a row does not make it the source's.
  bool may_have_users_rows() const;
};

}  // namespace flexi::engine
