// SPDX-License-Identifier: Apache-2.0
#include "tables/partition.hpp"

#include <gtest/gtest.h>

namespace flexi::tables {
namespace {

SyncState run_from(const std::string& source, std::int64_t rows) {
  return {.run = 1, .origin = {.name = source, .digests = {source}}, .rows = rows, .position = "7"};
}

PartitionStates with_run(const PartitionStates& states, std::int64_t old_rows, const SyncState& decided) {
  return states.after({states.surveyed(old_rows), decided});
}

TEST(Partition, RefusesWhatIsNoColumnAndValue) {
  for (const auto* text : {"day", "day=", "=1", "a=1,b=2", "a=1/b=2", "a=x\\", "a=x\ny"})
    EXPECT_FALSE(Partition::parse(text)) << text;
  EXPECT_EQ(Partition::parse("token=YQ==").value().value, "YQ==");
}

TEST(Partition, AValueIsSqlOnlyIfItIsANumber) {
  const auto condition = [](const char* value, rows::Type type) {
    return Partition{"c", value}.condition("c", type, "'…'");
  };
  EXPECT_EQ(condition("-12", rows::Type::integer), "c = -12");
  for (const auto* value : {"eu", "012", "1--", "1 OR true"})
    EXPECT_EQ(condition(value, rows::Type::integer), kNoRowsCondition);
  EXPECT_EQ(condition("12", rows::Type::text), "c = '…'");
  EXPECT_EQ(condition("latest", rows::Type::date), kNoRowsCondition);
}

TEST(PartitionStates, OtherPartitionsLeaveItsStateAlone) {
  auto eu = with_run({.partition = {"region", "eu"}}, 0, run_from("eu", 5));
  const PartitionStates before_us{.partition = {"region", "us"}, .table = eu.table};
  EXPECT_EQ(before_us.surveyed(2).run, 0) << "so rows that it already has are somebody else's";
  const auto before = eu.surveyed(5).str();
  eu.table = with_run(before_us, 0, run_from("us", 3)).table;
  EXPECT_EQ(eu.surveyed(5).str(), before);
  EXPECT_EQ(eu.table.rows, 8);
  EXPECT_TRUE(eu.table.has_other_rows);
}

TEST(PartitionStates, ABackfillKeepsTheTablesSourceAndCount) {
  const auto next = with_run({.partition = {"day", "1"}, .table = run_from("shop", 100)}, 10, run_from("shop", 12));
  EXPECT_EQ(next.table.rows, 102);
  EXPECT_FALSE(next.table.has_other_rows);
}

TEST(PartitionStates, ARunUnderAnotherNameEndsItsPosition) {
  const auto first = with_run({.partition = {"day", "1"}}, 0, run_from("shop", 5));
  ASSERT_EQ(first.surveyed(5).position, "7");
  auto whole = run_from("shop", 50);
  whole.run = 2;
  const auto by_region = with_run({.partition = {"region", "eu"}, .table = first.table}, 2, run_from("shop", 9)).table;
  for (const auto& table : {whole, by_region}) {
    const auto state = PartitionStates{first.partition, table, first.own}.surveyed(6);
    EXPECT_EQ(state.position, "");
    EXPECT_EQ(state.rows, 6);
    EXPECT_NE(state.run, first.own.run);
  }
}

}  // namespace
}  // namespace flexi::tables
