// SPDX-License-Identifier: Apache-2.0
#pragma once

// Scans the table a little ahead of the source, and keeps the hash of each row until the source has brought the same
// bytes. Any other row of the source waits until the table has been read, and is staged if it still has no match.
//
// Invariant: the hashes are of what the table holds in this run, and each run has its own seed.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tables/sync/row_matcher.hpp"
#include "tables/sync/stored_rows.hpp"
#include "tables/sync_state.hpp"

namespace flexi::tables {

/// Finds the rows that need no staging, because their table already has them. It may overlook any of them, because the
/// database still compares the staged rows.
/// Lifetime/threads: one transaction
class UnchangedRows {
 public:
  /// @param earlier_columns that the last run has written
  UnchangedRows(std::unique_ptr<StoredRows> stored, Names earlier_columns);
  UnchangedRows(const UnchangedRows&) = delete;

  /// The first row decides the columns.
  /// @return false: it cannot compare such rows, and is not used any further
  core::Result<bool> begin(const Row& first);
  /// Of each row, including the first.
  core::Result<void> observe(const Row& row);
  /// Whether that row is already known to be unchanged.
  bool is_matched() const { return is_matched_; }
  bool keeps_alive() const { return stored_->keeps_alive(); }
  /// After the last row.
  /// @return for each, whether it must be staged
  core::Result<std::vector<bool>> find_changed();
  bool has_skipped_rows() const { return matcher_.matched_count() > 0; }
  /// How many the table has. It holds if list_other_rows() finds a table.
  std::int64_t stored_rows() const { return stored_rows_; }
  /// Once other writers are kept out.
  /// @return a temporary table with the keys of the table's other rows. None: the skipped rows may differ after all,
  ///   in one of these columns
  core::Result<std::optional<std::string>> list_other_rows(const Names& written);

 private:
  std::uint64_t hash_of(std::string_view bytes) const;
  bool compares(const Names& columns) const;

  const std::unique_ptr<StoredRows> stored_;
  const Names earlier_columns_;
  const std::uint64_t seed_;
  Key columns_;
  Names column_names_;
  std::int64_t stored_rows_ = 0, source_rows_ = 0;
  bool is_matched_ = false;
  RowMatcher matcher_;
};

}  // namespace flexi::tables
