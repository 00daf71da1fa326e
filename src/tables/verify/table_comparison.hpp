// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tables/verify/column_mapping.hpp"
#include "tables/verify/sorter.hpp"
#include "tables/verify/verify.hpp"

namespace flexi::tables {

/// Compares one table with its mirror, and keeps the rows that differ: its suspects.
class TableComparison {
 public:
  TableComparison(Database& source, Database& mirror, Schema table, const VerifyOptions& options);

  /// The first pass, over all rows. Those in buckets that differ are read a second time.
  core::Result<void> compare();
  /// Reads the suspects again, and drops those that have caught up.
  /// @return whether any has changed on either side
  core::Result<bool> recheck();
  const TableVerdict& verdict() const { return verdict_; }
  const std::optional<Schema>& mirror_table() const { return mirror_table_; }

 private:
  struct Suspect;
  core::Result<void> compare_rows(std::vector<bool> buckets);
  core::Result<void> keep(const Suspect& suspect);
  /// Empty: the table must be scanned.
  core::Result<std::vector<std::string>> suspect_keys();

  Database &source_, &mirror_;
  const Schema table_;
  const VerifyOptions& options_;
  std::optional<Schema> mirror_table_;
  ColumnMapping mapping_;
  Spool suspects_;  ///< in the order of their keys
  TableVerdict verdict_;
};

}  // namespace flexi::tables
