// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "rows/row_spool.hpp"

namespace flexi::tables {

/// A copy of the source's rows that UnchangedRows has not matched at once. The changed ones are among them, so the
/// whole spool need not be read again. It gives up if they are many, or if its file cannot be written.
/// Lifetime/threads: one thread
class UnmatchedRows {
 public:
  /// In the order of Row::number.
  void add(const rows::Row& row) {
    constexpr std::size_t kAlwaysKept = 10'000, kRowsPerFurtherOne = 16, kMaxKept = 1'000'000;
    if (!is_complete_) return;
    const bool has_room = numbers_.size() < kAlwaysKept + row.number / kRowsPerFurtherOne && numbers_.size() < kMaxKept;
    is_complete_ = has_room && spool_.append(row);
    numbers_.push_back(row.number);
  }

  /// After the last row.
  /// @param all the rows of the source
  /// @param visit gets at least those that were added, with their own numbers
  core::Result<void> replay(rows::RowSpool& all, const rows::VisitRows& visit) {
    if (!is_complete_ || !spool_.flush()) return all.replay(visit);
    spool_.close();
    return spool_.replay([&](std::span<const rows::Row> batch) {
      std::vector<rows::Row> numbered(batch.begin(), batch.end());
      for (auto& row : numbered) row.number = numbers_[row.number];
      return visit(numbered);
    });
  }

 private:
  rows::SpoolFile file_;
  rows::RowSpool spool_{file_};
  std::vector<std::uint64_t> numbers_;
  bool is_complete_ = true;
};

}  // namespace flexi::tables
