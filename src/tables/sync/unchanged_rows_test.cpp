// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/unchanged_rows.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace flexi::tables {
namespace {

using core::Result;

struct MemoryRows final : StoredRows {
  Result<bool> begin_scan(const Key&, Visit given) override {
    visit = std::move(given);
    return true;
  }
  bool is_scanning() const override { return scanned < texts.size(); }
  Result<void> scan_part() override {
    visit(scanned, texts[scanned]);
    ++scanned;
    return core::ok();
  }
  std::optional<std::string_view> encode(const Row& row) override {
    const auto text = row.cells.front().value.text;
    return text == "unfit" ? std::nullopt : std::optional(text);
  }
  Result<void> begin_list() override { return core::ok(); }
  Result<void> add_to_list(std::span<const std::uint64_t> ids) override {
    EXPECT_LE(ids.size(), kMaxListedIds);
    for (const auto id : ids) listed.push_back(texts.at(id));
    return core::ok();
  }
  Result<std::optional<std::string>> end_list() override { return std::optional<std::string>("others"); }

  Names texts, listed;
  std::uint64_t scanned = 0;
  Visit visit;
};

struct UnchangedRowsTest : testing::Test {
  static Row row_of(const TargetColumn& column, std::string_view text) {
    Row row;
    row.add(column, {Value::Kind::text, text});
    return row;
  }

  const TargetColumn a{.name = "a"}, b{.name = "b", .index = 1};
  MemoryRows* table = new MemoryRows;
  UnchangedRows unchanged{std::unique_ptr<StoredRows>(table), {"a"}};
};

TEST_F(UnchangedRowsTest, SkipsOnlyRowsWithTheSameColumnsAndBytes) {
  table->texts = {"same", "old", "unfit", "elsewhere"};
  ASSERT_TRUE(unchanged.begin(row_of(a, "same")).value());
  for (const auto& row : {row_of(a, "same"), row_of(a, "new"), row_of(a, "unfit"), row_of(b, "elsewhere")})
    ASSERT_TRUE(unchanged.observe(row));
  EXPECT_EQ(unchanged.find_changed().value(), (std::vector{false, true, true, true}));
  std::ranges::sort(table->listed);
  EXPECT_EQ(table->listed, (Names{"elsewhere", "old", "unfit"}));
  EXPECT_EQ(unchanged.list_other_rows({"a"}).value(), "others");
  EXPECT_EQ(unchanged.list_other_rows({"a", "b"}).value(), std::nullopt);
}

TEST_F(UnchangedRowsTest, ScansOnlyAheadOfTheSourceAndListsAllOtherRows) {
  for (std::size_t i = 0; i < 2 * StoredRows::kMaxListedIds + 10; ++i) table->texts.push_back(std::to_string(i));
  ASSERT_TRUE(unchanged.begin(row_of(a, "0")).value());
  ASSERT_TRUE(unchanged.observe(row_of(a, "0")));
  EXPECT_LT(table->scanned, 10'000);
  ASSERT_TRUE(unchanged.observe(row_of(a, table->texts.back())));
  EXPECT_EQ(unchanged.find_changed().value(), (std::vector{false, false}));
  EXPECT_EQ(unchanged.stored_rows(), std::ssize(table->texts));
  Names others(table->texts.begin() + 1, table->texts.end() - 1);
  std::ranges::sort(others);
  std::ranges::sort(table->listed);
  EXPECT_EQ(table->listed, others);
}

TEST_F(UnchangedRowsTest, DeclinesRowsThatLackAColumnOfTheLastRun) {
  EXPECT_FALSE(unchanged.begin(row_of(b, "1")).value());
}

}  // namespace
}  // namespace flexi::tables
