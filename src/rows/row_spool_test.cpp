// SPDX-License-Identifier: Apache-2.0
#include "rows/row_spool.hpp"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

#include "rows/spool_set.hpp"

namespace flexi::rows {
namespace {

using Texts = std::vector<std::string>;

std::string text_of(const Row& row) {
  auto text = std::to_string(row.number) + " " + std::string(row.value) + " " + std::string(row.schema) + " " +
              std::string(row.location.file) + ":" + std::to_string(row.location.line) + (row.is_csv_row ? " csv" : "");
  if (row.message) text += " " + std::string(row.message->record.key.value_or("no key")) + std::string(row.message->id);
  return text;
}

core::Result<Texts> replayed(RowSpool& spool) {
  Texts texts;
  FLEXI_TRY(spool.replay([&texts](std::span<const Row> batch) -> core::Result<void> {
    for (const auto& row : batch) texts.push_back(text_of(row));
    return core::ok();
  }));
  return texts;
}

TEST(RowSpoolTest, AReaderGetsAllRowsWhileTheyAreAdded) {
  SpoolFile file;
  RowSpool spool(file);
  Texts expected;
  std::jthread writer([&] {
    for (std::uint64_t i = 0; i < 20'000; ++i) {
      const auto value = std::string(i % 300, 'v'), name = "file" + std::to_string(i / 7'000);
      const RowMessage message{.record = {.key = i % 2 == 0 ? std::optional("") : std::nullopt}, .id = value};
      const Row row{.value = value,
                    .schema = i % 5 == 0 ? "one" : "other",
                    .is_csv_row = i % 3 == 0,
                    .location = {name, i * 2},
                    .number = i,
                    .message = i % 7 == 0 ? &message : nullptr};
      expected.push_back(text_of(row));
      EXPECT_TRUE(spool.append(row));
    }
    spool.close(spool.flush());
  });
  const auto texts = replayed(spool);
  writer.join();
  EXPECT_TRUE(texts.value() == expected);
  EXPECT_EQ(spool.locate(19'999), "file2:39998");
}

TEST(RowSpoolTest, OnlyRowsThatPackingHasShrunkStayUncompressed) {
  const std::string value(1'000, 'v');
  SpoolFile file;
  RowSpool spool(file);
  spool.add({.value = value}, value.size());
  ASSERT_TRUE(spool.flush());
  EXPECT_LT(spool.stored_bytes(), value.size() / 2);
  spool.add({.value = value}, 2 * value.size());
  spool.close(spool.flush());
  EXPECT_GT(spool.stored_bytes(), value.size());
  EXPECT_EQ(replayed(spool).value(), (Texts{"0 " + value + "  :0", "1 " + value + "  :0"}));
}

TEST(RowSpoolTest, OnlyHeldRowsAreRewritten) {
  SpoolFile file;
  RowSpool spool(file);
  for (const auto* value : {"a", "b", "c", "d"}) {
    if (*value == 'b') spool.hold();
    spool.add({.value = value});
    ASSERT_TRUE(spool.flush());
  }
  ASSERT_TRUE(spool.release([](Row row) {
    const bool is_removed = row.value == "c";
    row.value = "new";
    return is_removed ? std::nullopt : std::optional(row);
  }));
  spool.close();
  EXPECT_EQ(replayed(spool).value(), (Texts{"0 a  :0", "1 new  :0", "2 new  :0"}));
}

TEST(RowSpoolTest, AFailedReadGivesNoLastBatch) {
  SpoolFile file;
  RowSpool spool(file);
  spool.add({.value = "a"});
  ASSERT_TRUE(spool.flush());
  spool.close(core::unavailable("cut off"));
  EXPECT_EQ(replayed(spool).error().message, "cut off");
  EXPECT_FALSE(spool.wait());
}

TEST(RowSpoolTest, ASetKeepsTheOrderOfEachSpool) {
  SpoolSet<std::size_t> spools;
  const std::string padding(1'000, 'p');
  for (std::size_t i = 0; i < 30'000; ++i) ASSERT_TRUE(spools.add(i % 100, {.value = padding, .location = {"", i}}));
  EXPECT_GT(spools[0].size(), 0);
  ASSERT_TRUE(spools.flush());
  std::size_t expected = 42;
  ASSERT_TRUE(spools[42].for_each_row([&expected](const Row& row) -> core::Result<void> {
    EXPECT_EQ(row.location.line, std::exchange(expected, expected + 100));
    return core::ok();
  }));
  EXPECT_EQ(expected, 30'042U);
}

}  // namespace
}  // namespace flexi::rows
