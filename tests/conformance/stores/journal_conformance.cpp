// SPDX-License-Identifier: Apache-2.0
// What the pipeline needs of any core::Journal, beyond what tests/simulation exercises.
#include <gtest/gtest.h>

#include "stores/journal/postgres_journal.hpp"
#include "stores/journal/sqlite_journal.hpp"
#include "tests/support/postgresql.hpp"

namespace flexi {
namespace {

core::Timestamp at(int seconds) { return core::Timestamp(std::chrono::seconds(seconds)); }

enum class Kind { sqlite, postgresql };

class JournalConformance : public ::testing::TestWithParam<Kind> {
 protected:
  void SetUp() override {
    if (GetParam() == Kind::postgresql) {
      if (const auto why = flexi::testing::PostgreSql::missing()) GTEST_SKIP() << *why;
      database.emplace();
    }
    reopen();
  }
  void reopen() {
    if (database) journal = stores::journal::open_shared({.url = database->dsn()}).value();
    else journal = stores::journal::open(*connection).value();
  }
  /// Their ids are "id-" and their offset.
  void add_keys(core::Offset first, core::Offset end) {
    core::Transaction transaction{.flows = {{1, "orders", "orders", end}}};
    for (auto offset = first; offset < end; ++offset)
      transaction.keys.push_back({1, offset, "id-" + std::to_string(offset)});
    ASSERT_TRUE(journal->commit(transaction));
  }
  std::size_t count_keys(std::string_view id, core::RowId flow = 1) {
    return journal->find_keys(flow, {&id, 1}).value().size();
  }

  const std::unique_ptr<drivers::sqlite::Connection> connection =
      drivers::sqlite::Connection::open(":memory:", drivers::sqlite::Connection::Mode::read_write_create).value();
  std::optional<flexi::testing::PgDatabase> database;
  std::unique_ptr<core::Journal> journal;
};

INSTANTIATE_TEST_SUITE_P(Journals, JournalConformance, ::testing::Values(Kind::sqlite, Kind::postgresql),
                         [](auto& test) { return test.param == Kind::sqlite ? "sqlite" : "postgresql"; });

TEST_P(JournalConformance, KeysAreFoundOnceUntilTheyArePurged) {
  for (core::Offset end = 7000; end <= 42'000; end += 7000) {
    add_keys(end - 7000, end);
    if (end % 14'000 == 0) reopen();
    for (core::Offset offset = 0; offset < end; offset += 499)
      ASSERT_EQ(count_keys("id-" + std::to_string(offset)), 1u) << offset << " of " << end;
  }
  EXPECT_EQ(count_keys("id-42000"), 0u);
  EXPECT_EQ(count_keys("id-0", 2), 0u);
  EXPECT_EQ(journal->purge({1, 0, 42'000}, {}, 100).value(), 100u);
  EXPECT_EQ(count_keys("id-99"), 0u);
  EXPECT_EQ(count_keys("id-100", 0), 1u);
}

TEST_P(JournalConformance, AFailedCommitLeavesNothing) {
  const core::DeliveryRow twice{1, 2, 0, 1};
  ASSERT_FALSE(journal->commit({.flows = {{1, "orders", "orders", 1}},
                                .keys = {{1, 0, "lost"}},
                                .deliveries = {twice, twice}}));
  EXPECT_TRUE(journal->load().value().flows.empty());
  add_keys(0, 1);
  EXPECT_EQ(count_keys("lost"), 0u);
}

TEST_P(JournalConformance, OverlappingSpansAreAllFound) {
  constexpr auto kLast = ~std::uint64_t{0};
  ASSERT_TRUE(journal->commit({.spans = {{1, 0, 0, 1'000'000},
                                         {1, 1, 400, 800},
                                         {1, 2, 600, 600},
                                         {1, 3, kLast - 100, kLast}}}));
  for (const auto& [position, count] :
       {std::pair<std::uint64_t, std::size_t>{0, 1}, {600, 3}, {800, 2}, {2'000'000, 0}, {kLast, 1}})
    EXPECT_EQ(journal->find_spans(position).value().size(), count) << position;
}

TEST_P(JournalConformance, RecordsKeepNullsTypesAndTimes) {
  std::string headers;
  core::append_header(headers, {"a", std::nullopt});
  core::append_header(headers, {"a", "17", core::HeaderType::integer});
  const core::Record records[] = {
      {},
      {"", ""},
      {std::string_view("\0\xff", 2), "key", "text/csv", {headers}, core::Timestamp(std::chrono::seconds(-5))}};
  const auto batch = std::make_shared<core::Batch>();
  for (const auto& record : records) batch->add({.record = record});
  ASSERT_TRUE(journal->commit({.batches = {{.flow = 1,
                                            .first = 5,
                                            .end = 8,
                                            .targets = {2, 300},
                                            .bytes = std::ssize(batch->bytes()),
                                            .batch = batch}}}));
  reopen();
  const auto row = journal->read(1, 0).value().value();
  EXPECT_EQ(row.targets, (std::vector<core::RowId>{2, 300}));
  for (std::size_t i = 0; i < std::size(records); ++i) EXPECT_EQ((*row.batch)[i].record, records[i]) << i;
  EXPECT_FALSE(journal->read(1, 8).value());
}

TEST_P(JournalConformance, EndpointsKeepTheirStateAndCountsAddUp) {
  const core::EndpointIdentity identity{.name = "erp", .address = std::string("a\0b", 3), .host = "north"};
  const core::SourceRow source{
      .id = 3,
      .flow = 1,
      .identity = identity,
      .retired = false,
      .first_action = "orders",
      .first_display = "in",
      .id_seed = "seed\n",
      .reader = "group",
      .checkpoint = "\xff",
      .digest_ids_left = 7};
  ASSERT_TRUE(journal->commit({.flows = {{1, "orders", "first"}},
                               .sources = {source},
                               .cursors = {{2, 1, identity, false, "start"}},
                               .pauses = {{2, "why"}, {3, "so"}}}));
  ASSERT_TRUE(journal->commit({.changes = {{2, {.accepted = 5, .pending = 5}, {}, 5}}, .pauses = {{3, ""}}}));
  ASSERT_TRUE(journal->commit({.cursors = {{2, 1, identity, true, "ignored"}},
                               .changes = {{2, {.delivered = 2, .pending = -2}, "later", 3}}}));
  reopen();
  const auto state = journal->load().value();
  EXPECT_EQ(state.sources.at(0), source);
  EXPECT_EQ(state.flows.at(0).first_action, "first");
  const auto& cursor = state.cursors.at(0);
  EXPECT_EQ(std::tuple(cursor.identity, cursor.parked, cursor.progress, cursor.end),
            std::tuple(identity, true, "later", 5u));
  EXPECT_EQ(std::tuple(cursor.counts.accepted, cursor.counts.delivered, cursor.counts.pending), std::tuple(5, 2, 3));
  ASSERT_EQ(state.pauses.size(), 1u);
  EXPECT_EQ(state.pauses[0].reason, "why");
}

TEST_P(JournalConformance, HeldRowsArePagedByTimeUntilTheyAreReleased) {
  using State = core::HeldRow::State;
  core::Transaction transaction;
  for (int i = 0; i < 5; ++i)
    transaction.held.push_back({.flow = 1,
                                .cursor = 2,
                                .id = std::to_string(i),
                                .state = i == 4 ? State::delayed : State::dead,
                                .at = at(1 + i / 2),
                                .attempts = i,
                                .reason = "no",
                                .entry = "entry"});
  ASSERT_TRUE(journal->commit(transaction));
  const auto newest = journal->list_held({.newest_first = true, .limit = 3}).value();
  ASSERT_EQ(newest.size(), 3u);
  EXPECT_EQ(newest[0].id + newest[1].id + newest[2].id, "321");
  EXPECT_EQ(journal->list_held({.cursor = 2, .before = {newest[2].at, newest[2].serial}, .limit = 9}).value().at(0).id,
            "0");
  EXPECT_EQ(journal->list_held({.state = State::delayed, .limit = 9}).value().size(), 1u);
  EXPECT_TRUE(journal->list_held({.cursor = 9}).value().empty());
  ASSERT_TRUE(journal->commit({.released = {newest[0].serial}}));
  EXPECT_TRUE(journal->find_held("3").value().empty());
  EXPECT_EQ(journal->find_held("2").value().at(0).entry, "entry");
}

TEST_P(JournalConformance, BatchesAreScannedInBothDirectionsUntilTheyAreTrimmed) {
  const auto batch = std::make_shared<core::Batch>();
  batch->add({});
  batch->add({});
  core::Transaction transaction;
  for (int i = 0; i < 600; ++i)
    transaction.batches.push_back({.flow = 1,
                                   .first = core::Offset(2 * i),
                                   .end = core::Offset(2 * i + 2),
                                   .targets = {2},
                                   .appended_at = at(i),
                                   .hops = "hop",
                                   .bytes = std::ssize(batch->bytes()),
                                   .batch = batch});
  ASSERT_TRUE(journal->commit(transaction));
  const auto ends_of = [this](const core::Journal::Scan& range) {
    std::vector<core::Offset> firsts;
    EXPECT_TRUE(journal->scan(range, [&firsts](auto& row) -> core::Result<bool> {
      firsts.push_back(row.first);
      return true;
    }));
    return std::tuple(firsts.size(), firsts.at(0), firsts.back());
  };
  EXPECT_EQ(ends_of({1, 3, 1197}), std::tuple(598u, 2u, 1196u));
  EXPECT_EQ(ends_of({.flow = 1, .first = 0, .end = 1200, .since = at(1), .until = at(599), .newest_first = true}),
            std::tuple(598u, 1196u, 2u));
  ASSERT_TRUE(journal->commit({.trimmed = {{1, 0, 2}, {1, 2, 4}, {1, 6, 8}}}));
  const auto rest = journal->list_batches(1, 0, 2).value();
  EXPECT_EQ(std::pair(rest.at(0).first, rest.at(1).first), std::pair(core::Offset(4), core::Offset(8)));
}

TEST_P(JournalConformance, AKeyStaysWhileItsDeliveryIsRecentOrItsRecordIsHeld) {
  ASSERT_TRUE(journal->commit({.flows = {{1, "orders", "orders", 3}},
                               .cursors = {{2, 1}},
                               .keys = {{1, 0, "held", 0, {2}}, {1, 1, "old", 0, {2}}, {1, 2, "recent", 0, {2}}},
                               .held = {{0, 1, 2, "held"}},
                               .deliveries = {
                                   {1, 2, 0, 1, at(1)}, {1, 2, 1, 2, at(1)}, {1, 2, 2, 3, at(9), "outcomes"}}}));
  EXPECT_EQ(journal->purge({1, 0, 3}, at(5), 0).value(), 2u);
  EXPECT_EQ(std::tuple(count_keys("held"), count_keys("old"), count_keys("recent")), std::tuple(1u, 0u, 1u));
  EXPECT_TRUE(journal->find_delivery(1, 2, 0).value());
  EXPECT_FALSE(journal->find_delivery(1, 2, 1).value());
  EXPECT_EQ(journal->find_delivery(1, 2, 2).value().value().outcomes, "outcomes");
}

TEST_P(JournalConformance, OnlyTheFirstAndLastAttemptsAndTheLatestSeenRowsAreKept) {
  for (const auto& [first, last] : {std::pair(1, 25), {26, 30}}) {
    core::Transaction transaction;
    for (int number = first; number <= last; ++number) transaction.attempts.push_back({1, 2, "id", number, at(number)});
    ASSERT_TRUE(journal->commit(transaction));
  }
  const auto attempts = journal->find_attempts("id").value();
  ASSERT_EQ(attempts.size(), 20u);
  EXPECT_EQ(std::pair(attempts[4].number, attempts[5].number), std::pair(std::int64_t{5}, std::int64_t{16}));
  ASSERT_TRUE(journal->commit({.seen = {{3, 0, {{1, 2}}}, {3, 1, {{3, 4}}}, {3, 0}},
                               .expired_attempts = {{1, at(30)}}}));
  EXPECT_EQ(journal->find_attempts("id").value().size(), 1u);
  const auto seen = journal->load_seen(3).value();
  ASSERT_EQ(seen.size(), 1u);
  EXPECT_EQ(seen[0].ids, (std::vector<core::PositionId>{{3, 4}}));
}

}  // namespace
}  // namespace flexi
