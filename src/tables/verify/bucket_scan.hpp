// SPDX-License-Identifier: Apache-2.0
#pragma once

// A row's key assigns it to a bucket, where it stays when it is updated. The sum of a bucket's row hashes does not
// depend on their order, so equal tables need no sorting.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tables/database.hpp"
#include "tables/verify/column_mapping.hpp"
#include "tables/verify/sorter.hpp"

namespace flexi::tables {

struct BucketSums {
  std::vector<std::uint64_t> sums{};
  std::uint64_t rows = 0;
};

/// The rows that are needed. Further ones may be read too, unless buckets are chosen.
struct RowChoice {
  std::span<const std::string> keys{};  ///< as for Database::read()
  std::vector<bool> buckets{};          ///< empty: all
};

/// Reads one side of a mapping.
class BucketScan {
 public:
  BucketScan(Database& database, const ColumnMapping& mapping, const ColumnMapping::Side& side);

  core::Result<BucketSums> sum() const;
  /// Adds each row's encoded RowDigest.
  core::Result<void> digest(const RowChoice& choice, Sorter& sorter) const;

 private:
  /// With the same order of columns as on the other side.
  Schema ordered_table() const;

  Database& database_;
  const ColumnMapping& mapping_;
  const ColumnMapping::Side& side_;
  RawRows* const raw_;  ///< null: the sides' rows are equal only in their canonical form
};

}  // namespace flexi::tables
