// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/unmatched_rows.hpp"

#include <gtest/gtest.h>

#include <string>

namespace flexi::tables {
namespace {

constexpr std::uint64_t kSpooledRows = 50'000;

/// Every so many rows are unmatched.
/// @return how many rows it replays
std::uint64_t count_replayed_rows(std::uint64_t step) {
  rows::SpoolFile file;
  rows::RowSpool all(file);
  UnmatchedRows unmatched;
  for (std::uint64_t number = 0; number < kSpooledRows; ++number) {
    const auto value = std::to_string(number);
    EXPECT_TRUE(all.append({.value = value}));
    if (number % step == 0) unmatched.add({.value = value, .number = number});
  }
  EXPECT_TRUE(all.flush());
  all.close();
  std::uint64_t count = 0, unmatched_count = 0;
  EXPECT_TRUE(unmatched.replay(all, [&](std::span<const rows::Row> batch) -> core::Result<void> {
    for (const auto& row : batch) {
      EXPECT_EQ(row.value, std::to_string(row.number));
      unmatched_count += row.number % step == 0 ? 1 : 0;
    }
    count += batch.size();
    return core::ok();
  }));
  EXPECT_EQ(unmatched_count, kSpooledRows / step);
  return count;
}

TEST(UnmatchedRows, ReplaysOnlyAFewRowsUnderTheirOwnNumbers) { EXPECT_EQ(count_replayed_rows(100), 500U); }

TEST(UnmatchedRows, ReplaysAllRowsIfManyAreUnmatched) { EXPECT_EQ(count_replayed_rows(2), kSpooledRows); }

}  // namespace
}  // namespace flexi::tables
