// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "engine/field_edits.hpp"
#include "engine/sync.hpp"

namespace flexi::engine {

/// Makes all rows of a read belong to the job's partition. It sees them after their steps and spellings.
/// Lifetime/threads: one thread; the job outlives it
class PartitionRows {
 public:
  explicit PartitionRows(const SyncJob& job) : job_(job), partition_(job.options.partition) {}

  /// Checks the column's values, or adds it if no row has it. Nobody may be reading the rows.
  /// @param sample stands for them if there are none
  /// @return whether they lack the column. None: that is unknown, because there are neither rows nor columns
  core::Result<std::optional<bool>> apply(rows::RowSpool& rows, rows::SampleRow& sample);

 private:
  const runtime::JsonMember* find_field(const rows::Row& row);
  core::Result<bool> check_values(const rows::RowSpool& rows);

  const SyncJob& job_;
  const tables::Partition& partition_;
  rows::RowParser parser_;
  std::uint64_t names_version_ = 0;
  std::optional<std::size_t> position_;  ///< of the column in such rows
};

}  // namespace flexi::engine
