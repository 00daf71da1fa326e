// SPDX-License-Identifier: Apache-2.0
#pragma once

// DuckDB keeps blocks and temporary tables in memory until it reaches its limit, which by default is most of the
// machine's. A fixed lower limit would fail wide tables, large values and large indexes, so this one follows the rows.

#include <cstddef>
#include <cstdint>

namespace flexi::connectors::duckdb {

/// The limit for a transaction that loads whole tables.
class MemoryLimit {
 public:
  /// What DuckDB uses for indexes and for the changes of a transaction, neither of which it can move to the disk.
  static constexpr const char* kSelectPinnedBytes =
      "SELECT sum(memory_usage_bytes) FROM duckdb_memory() WHERE tag IN ('ART_INDEX', 'TRANSACTION')";

  struct Batch {
    std::size_t rows = 0, columns = 0, bytes = 0;
  };

  /// @return whether the limit should be set again before it is appended
  bool count(const Batch& batch);
  /// The rows go to a temporary table, and will be compared with the stored ones.
  void expect_join() { is_joined_ = true; }
  std::size_t appended_bytes() const { return appended_bytes_; }
  std::uint64_t limit_bytes(std::uint64_t pinned_bytes) const;

 private:
  std::size_t working_bytes() const;

  std::size_t appended_bytes_ = 0, columns_ = 0, row_bytes_ = 0;
  std::size_t checked_bytes_ = 0, checked_working_bytes_ = 0;  ///< when count() has last returned true
  bool is_joined_ = false;
};

}  // namespace flexi::connectors::duckdb
