// SPDX-License-Identifier: Apache-2.0
#include "tables/read/time_cursor.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "tables/read/time_cursor_test_support.hpp"

namespace flexi::tables::test_support {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// @return the messages of this run
std::vector<int> drain(MemoryTable& table, RecordingIntake& intake, const TimeCursorOptions& options) {
  const auto earlier = std::ssize(intake.versions);
  intake.restart();
  EXPECT_TRUE(follow_time_cursor(table, options, intake));
  return {intake.versions.begin() + earlier, intake.versions.end()};
}

/// Random writers. Each write has a new version, so the judge needs to know nothing of times and positions.
class History {
 public:
  History(Type type, unsigned seed) : random_(seed) {
    table.type = type;
    table.holds_utc = seed % 3 == 0;
    table.is_stored = chance(2);
    table.hides_starts = chance(3);
    table.clocks_change_at = table.now + std::chrono::minutes(below(240));
    table.clock_change = std::array{-60min, -60min, -30min, -120min, 60min}.at(below(5));
    options.lag = std::array{0s, 5s, 600s}.at(below(3));
    intake.batch_rows = 1 + below(4);
    if (chance(2)) {
      // A date, and a time without a zone, are compared as the column stores them.
      options.begin.text = table.value_at(table.now + random_time() * 5 - random_time() * 5);
      EXPECT_TRUE(options.begin.parse());
      lowest_ = options.begin.text;
    }
  }

  bool chance(unsigned one_in) { return below(one_in) == 0; }

  void step() {
    if (!chance(3)) table.now += random_time();
    if (table.open.size() < 3 && chance(2)) table.open[++transactions_] = {.start = table.now};
    if (table.open.empty()) return;
    auto& [id, transaction] = *std::next(table.open.begin(), below(table.open.size()));
    for (auto count = below(4); count > 0; --count) {
      const auto time = std::array<CursorTime, 3>{transaction.start, transaction.start - options.lag, table.now};
      const int key = ++versions_ > 1 && chance(3) ? 1 + static_cast<int>(below(versions_)) : versions_;
      transaction.rows.push_back({.key = key, .version = versions_, .at = table.value_at(time.at(below(3)))});
      written_[versions_] = transaction.rows.back();
    }
    if (chance(2)) table.commit(id);
  }

  /// What a process would deliver that starts at the checkpoint which was just stored.
  void judge_recovery() const {
    auto quiet = table;
    auto recovered = intake;
    quiet.before_query = quiet.after_poll = recovered.after_push = [] {};
    quiet.can_list_transactions = [] { return true; };
    recovered.drains = true;
    recovered.batch_rows = 1'000;
    drain(quiet, recovered, options);
    judge(recovered.versions);
  }

  /// No version has arrived twice or from before `begin`, and each row's last message is the row as it is now.
  void judge(const std::vector<int>& versions) const {
    ASSERT_EQ(std::set(versions.begin(), versions.end()).size(), versions.size()) << "a row was repeated";
    std::map<int, int> latest;
    for (const auto version : versions) {
      ASSERT_GE(written_.at(version).at, lowest_);
      latest[written_.at(version).key] = version;
    }
    for (const auto& [key, row] : table.committed) {
      if (row.at < lowest_) continue;
      ASSERT_EQ(latest[key], row.version) << "the row of " << row.at << " was lost";
    }
  }

  MemoryTable table;
  RecordingIntake intake;
  TimeCursorOptions options;

 private:
  unsigned below(std::size_t limit) { return static_cast<unsigned>(random_() % limit); }
  std::chrono::seconds random_time() {
    if (chance(3)) return std::chrono::seconds(below(3));
    return std::chrono::seconds(below(table.type == Type::date ? 8 * 3'600 : 20 * 60));
  }

  std::mt19937 random_;
  std::map<int, MemoryRow> written_;
  std::string lowest_;
  int versions_ = 0, transactions_ = 0;
};

class TimeCursorHistories : public testing::TestWithParam<Type> {};

TEST_P(TimeCursorHistories, EveryRowArrivesOnceFromEveryCheckpoint) {
  for (unsigned seed = 0; seed < 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    History history(GetParam(), seed);
    auto& table = history.table;
    auto& intake = history.intake;
    int polls = 0;
    intake.drains = false;
    table.can_list_transactions = [&] { return !history.chance(5); };
    table.before_query = [&] {
      if (history.chance(3)) history.step();
    };
    table.after_poll = [&] {
      while (!history.chance(3)) history.step();
      ++polls;
    };
    intake.after_push = [&] {
      history.judge_recovery();
      intake.is_stopped = history.chance(6);
    };
    while (polls < 20 && !HasFailure()) drain(table, intake, history.options);
  }
}

INSTANTIATE_TEST_SUITE_P(Columns, TimeCursorHistories, testing::Values(Type::timestamptz, Type::timestamp, Type::date));

struct CollectedWarnings final : core::DiagnosticSink {
  void accept(core::Diagnostic diagnostic) override { problems.push_back(std::move(diagnostic.problem)); }
  std::vector<std::string> problems;
};

class TimeCursor : public testing::Test {
 protected:
  TimeCursor() { intake.report_to(core::Diagnostics(warnings)); }

  std::vector<int> read() { return drain(table, intake, options); }
  void insert(int count, CursorTime time) {
    for (; count > 0; --count, ++rows) table.put(rows, rows, time);
  }
  void begin_at(const std::string& text) {
    options.begin.text = text;
    ASSERT_TRUE(options.begin.parse());
  }

  MemoryTable table;
  RecordingIntake intake;
  TimeCursorOptions options{.lag = 5s};
  std::shared_ptr<CollectedWarnings> warnings = std::make_shared<CollectedWarnings>();
  int rows = 0;
};

TEST_F(TimeCursor, ReadsTheHourThatTheClocksRepeat) {
  table.type = Type::timestamp;
  table.clocks_change_at = table.now + 1h;
  for (int minutes = 0; minutes < 150; minutes += 10, table.now += 10min) {
    insert(1, table.now);
    ASSERT_THAT(read(), ElementsAre(rows - 1)) << minutes;
  }
}

TEST_F(TimeCursor, TheLagSpansTheHourThatTheClocksSkip) {
  table.type = Type::timestamp;
  table.is_stored = false;
  table.clock_change = 60min;
  table.clocks_change_at = table.now - 1s;
  insert(1, table.now - 2s);
  EXPECT_THAT(read(), ElementsAre(0));
  insert(1, table.now - 4s);
  EXPECT_THAT(read(), ElementsAre(1));
}

TEST_F(TimeCursor, RowsBeyondTheLimitWaitForAnOpenTransactionThatIsNamed) {
  table.open[7] = {.start = table.now, .rows = {{.key = -1, .version = -1, .at = table.value_at(table.now)}}};
  insert(5'000, table.now += 1s);
  table.after_poll = [&] {
    table.now += 10s;
    if (!warnings->problems.empty() && !table.open.empty()) table.commit(7);
  };
  const auto versions = read();
  EXPECT_EQ(versions.size(), 5'001U);
  EXPECT_EQ(std::set(versions.begin(), versions.end()).size(), 5'001U);
  EXPECT_THAT(warnings->problems, ElementsAre(HasSubstr("wait for the end of transaction 7")));
}

TEST_F(TimeCursor, ThePositionHoldsOnlyRecentRows) {
  for (const auto type : {Type::timestamptz, Type::date}) {
    table.type = type;
    table.committed.clear();
    intake.stored.clear();
    for (int day = 0; day < 10; ++day, table.now += 24h) {
      insert(50, table.now);
      ASSERT_EQ(read().size(), 50U);
      EXPECT_LE(ScanPosition::parse(intake.stored)->ahead.size(), type == Type::date ? 100U : 50U);
    }
  }
}

TEST_F(TimeCursor, ADateReadsEachChangeOfItsDayEvenOneThatRestoresARow) {
  table.type = Type::date;
  insert(5'000, table.now);
  EXPECT_EQ(read().size(), 5'000U);
  for (const int version : {-1, 17, -1}) {
    table.put(17, version, table.now += 1h);
    EXPECT_THAT(read(), ElementsAre(version));
  }
  insert(1, table.now += 72h);
  EXPECT_THAT(read(), ElementsAre(5'000));
}

TEST_F(TimeCursor, ADayStaysOpenUntilItHasEndedInTheWesternmostZone) {
  table.type = Type::date;
  const auto yesterday = table.now - 12h;
  table.now += 11h + 59min;
  insert(1, yesterday);
  insert(1, table.now + 96h);
  EXPECT_THAT(read(), ElementsAre(0, 1));
  insert(1, yesterday);
  EXPECT_THAT(read(), ElementsAre(2));
}

TEST_F(TimeCursor, TheNewestDayStaysOpenHoweverOldItIs) {
  table.type = Type::date;
  insert(500, table.now - 2'400h);
  EXPECT_EQ(read().size(), 500U);
  EXPECT_THAT(read(), IsEmpty());
  table.put(-1, -1, table.now - 2'400h);
  EXPECT_THAT(read(), ElementsAre(-1));
}

TEST_F(TimeCursor, ADayWithTooManyRowsFailsADrainUntilItHasEnded) {
  table.type = Type::date;
  options.max_rows_of_open_days = 20;
  insert(23, table.now);
  const auto result = follow_time_cursor(table, options, intake);
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, HasSubstr("more than 20 rows"));
  table.now += 48h;
  EXPECT_THAT(read(), ElementsAre(rows - 3, rows - 2, rows - 1));
  EXPECT_THAT(warnings->problems, IsEmpty());
}

TEST_F(TimeCursor, AFollowerWarnsOfADayWithTooManyRowsAndReadsThemOnceItHasEnded) {
  table.type = Type::date;
  options.max_rows_of_open_days = 20;
  insert(100, table.now);
  intake.drains = false;
  table.after_poll = [&] {
    table.now += 6h;
    intake.is_stopped = intake.versions.size() >= 100;
  };
  EXPECT_EQ(read().size(), 100U);
  EXPECT_THAT(warnings->problems, ElementsAre(HasSubstr("more than 20 rows")));
}

TEST_F(TimeCursor, LatestSkipsExistingRowsButNoLateCommit) {
  begin_at("latest");
  for (const auto type : {Type::timestamptz, Type::timestamp, Type::date}) {
    table.type = type;
    table.committed.clear();
    intake.stored.clear();
    table.open[1] = {.start = table.now, .rows = {{.key = -1, .version = -1, .at = table.value_at(table.now)}}};
    insert(3, table.now - 200h);
    insert(3, table.now += 1min);
    EXPECT_THAT(read(), IsEmpty());
    table.commit(1);
    insert(1, table.now);
    EXPECT_THAT(read(), ElementsAre(-1, rows - 1));
  }
}

TEST_F(TimeCursor, LatestSkipsALargeTableBehindATransactionOfUnknownAge) {
  begin_at("latest");
  table.hides_starts = true;
  table.open[1] = {.start = table.now};
  for (const auto type : {Type::timestamptz, Type::date}) {
    table.type = type;
    table.committed.clear();
    intake.stored.clear();
    insert(3'000, table.now - 1s);
    table.after_poll = [&] { table.open.clear(); };
    EXPECT_THAT(read(), IsEmpty());
    insert(1, table.now);
    EXPECT_THAT(read(), ElementsAre(rows - 1));
    table.open[1] = {.start = table.now};
  }
}

TEST_F(TimeCursor, BeginAppliesOnlyWithoutAPosition) {
  begin_at("2026-10-24T00:00:00Z");
  EXPECT_THAT(read(), IsEmpty());
  insert(1, table.now - 24h - 1us);
  insert(1, table.now - 24h);
  begin_at("2027-01-01");
  EXPECT_THAT(read(), ElementsAre(1));
}

}  // namespace

}  // namespace flexi::tables::test_support
