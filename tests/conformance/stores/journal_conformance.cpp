// SPDX-License-Identifier: Apache-2.0
// What the pipeline needs of any core::Journal, beyond what tests/simulation exercises.
#include <gtest/gtest.h>

#include "stores/journal/sqlite_journal.hpp"

namespace flexi {
namespace {

class JournalConformance : public testing::Test {
 protected:
  void reopen() { journal = stores::journal::open(*connection).value(); }

  /// Their ids are "id-" and their offset.
  void add_keys(core::Offset first, core::Offset end) {
    core::Transaction transaction{.flows = {{1, "orders", "orders", end}}};
    for (auto offset = first; offset < end; ++offset) transaction.keys.push_back({1, offset, "id-" + std::to_string(offset)});
    ASSERT_TRUE(journal->commit(transaction));
  }
  std::size_t count_keys(std::string_view id, core::RowId flow = 1) { return journal->find_keys(flow, {&id, 1}).value().size(); }

  const std::unique_ptr<drivers::sqlite::Connection> connection =
      drivers::sqlite::Connection::open(":memory:", drivers::sqlite::Connection::Mode::read_write_create).value();
  std::unique_ptr<core::Journal> journal = stores::journal::open(*connection).value();
};

TEST_F(JournalConformance, KeysAreFoundOnceUntilTheyArePurged) {
  for (core::Offset end = 7000; end <= 42'000; end += 7000) {
    add_keys(end - 7000, end);
    if (end % 14'000 == 0) reopen();
    for (core::Offset offset = 0; offset < end; offset += 499) ASSERT_EQ(count_keys("id-" + std::to_string(offset)), 1u) << offset << " of " << end;
  }
  EXPECT_EQ(count_keys("id-42000"), 0u);
  EXPECT_EQ(count_keys("id-0", 2), 0u);
  EXPECT_EQ(journal->purge({1, 0, 42'000}, {}, 100).value(), 100u);
  EXPECT_EQ(count_keys("id-99"), 0u);
  EXPECT_EQ(count_keys("id-100", 0), 1u);
}

TEST_F(JournalConformance, AFailedCommitLeavesNothing) {
  const core::DeliveryRow twice{1, 2, 0, 1};
  ASSERT_FALSE(journal->commit({.flows = {{1, "orders", "orders", 1}}, .keys = {{1, 0, "lost"}}, .deliveries = {twice, twice}}));
  EXPECT_TRUE(journal->load().value().flows.empty());
  add_keys(0, 1);
  EXPECT_EQ(count_keys("lost"), 0u);
}

TEST_F(JournalConformance, OverlappingSpansAreAllFound) {
  constexpr auto kLast = ~std::uint64_t{0};
  ASSERT_TRUE(journal->commit({.spans = {{1, 0, 0, 1'000'000}, {1, 1, 400, 800}, {1, 2, 600, 600}, {1, 3, kLast - 100, kLast}}}));
  for (const auto& [position, count] : {std::pair<std::uint64_t, std::size_t>{0, 1}, {600, 3}, {800, 2}, {2'000'000, 0}, {kLast, 1}})
    EXPECT_EQ(journal->find_spans(position).value().size(), count) << position;
}

TEST_F(JournalConformance, RecordsKeepNullsTypesAndTimes) {
  std::string headers;
  core::append_header(headers, {"a", std::nullopt});
  core::append_header(headers, {"a", "17", core::HeaderType::integer});
  const core::Record records[] = {{}, {"", ""}, {std::string_view("\0\xff", 2), "key", "text/csv", {headers}, core::Timestamp(std::chrono::seconds(-5))}};
  const auto batch = std::make_shared<core::Batch>();
  for (const auto& record : records) batch->add({.record = record});
  ASSERT_TRUE(journal->commit({.batches = {{.flow = 1, .first = 5, .end = 8, .targets = {2, 300}, .bytes = std::ssize(batch->bytes()), .batch = batch}}}));
  reopen();
  const auto row = journal->read(1, 0).value().value();
  EXPECT_EQ(row.targets, (std::vector<core::RowId>{2, 300}));
  for (std::size_t i = 0; i < std::size(records); ++i) EXPECT_EQ((*row.batch)[i].record, records[i]) << i;
  EXPECT_FALSE(journal->read(1, 8).value());
}

}  // namespace
}  // namespace flexi
