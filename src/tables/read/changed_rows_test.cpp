// SPDX-License-Identifier: Apache-2.0
#include "tables/read/changed_rows.hpp"

#include <gtest/gtest.h>

#include <initializer_list>

namespace flexi::tables {
namespace {

class NumberPositions : public testing::Test {
 protected:
  /// @param oldest the minute in which the oldest open transaction began
  std::string run(int minute, std::optional<int> oldest, std::initializer_list<int> numbers, bool is_doubtful = false) {
    const auto at = [](int minutes) { return CursorTime(std::chrono::days(20'000) + std::chrono::minutes(minutes)); };
    ChangedRows rows({.engine = "postgresql"}, {.name = "id", .type = Type::integer}, position, pending);
    const CommitHorizon server{.now = at(minute),
                               .start = at(oldest.value_or(minute)),
                               .has_open_transactions = oldest.has_value()};
    rows.set_horizon({.of_server = server, .is_doubtful = is_doubtful}, kBlindOverlap);
    for (const auto number : numbers) {
      const auto text = std::to_string(number);
      const runtime::JsonMember field{.name = "id", .text = text};
      rows.observe({&field, 1});
    }
    position = rows.next_position({});
    pending = rows.next_pending();
    return position;
  }

  std::string position, pending;
};

TEST_F(NumberPositions, AGapWaitsOnlyForTheTransactionsThatWereOpen) {
  EXPECT_EQ(run(10, 9, {2, 1, 30'000}), "3");
  EXPECT_EQ(pending, "30000 2024-10-04 00:10:05.000000");
  EXPECT_EQ(run(20, 9, {30'000, 60'000}), "3");
  EXPECT_EQ(run(30, 29, {3, 30'000, 60'000}), "30001");
  EXPECT_EQ(run(40, std::nullopt, {60'000}), "50000");
  EXPECT_EQ(pending, "");
}

TEST_F(NumberPositions, OnAReplicaAGapWaitsForAnHour) {
  EXPECT_EQ(run(0, std::nullopt, {1, 30'000}, true), "2");
  EXPECT_EQ(run(59, std::nullopt, {30'000}, true), "2");
  EXPECT_EQ(run(61, std::nullopt, {30'000}, true), "20000");
}

}  // namespace
}  // namespace flexi::tables
