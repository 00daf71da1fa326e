// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

#include "pipeline/intake/loss_account.hpp"
#include "pipeline/intake/probation.hpp"
#include "pipeline/intake/read_ahead.hpp"

namespace flexi::pipeline {
namespace {

using namespace std::chrono_literals;

/// A destination whose deliveries take a fixed time, and a time for each record.
struct PacedCursor {
  std::chrono::microseconds per_delivery{}, per_record{};
  std::int64_t max_records = 16'384;
  bool is_down = false;
  double outputs_per_input = 1;  ///< of steps
  CursorLoad load{};
  std::int64_t in_flight = 0;
  core::Timestamp done_at{};

  /// @return the records that it has finished
  std::int64_t work(core::Timestamp now) {
    if (is_down || now < done_at) return 0;
    const auto finished = in_flight;
    load.pending -= finished;
    load.finished += finished;
    in_flight = std::min(load.pending, max_records);
    if (in_flight > 0) done_at = now + per_delivery + per_record * in_flight;
    return finished;
  }
};

/// A part with an endless backlog at its source.
struct PacedPart {
  std::vector<PacedCursor> cursors;
  bool is_limited = true, has_input = true;
  ReadAhead read_ahead{};
  core::Timestamp now{1h};

  PacedPart& run(std::chrono::milliseconds time) {
    constexpr std::int64_t kRecordsPerTick = 5000;
    for (const auto end = now + time; now < end; now += 10ms) {
      std::vector<CursorLoad> loads;
      for (auto& cursor : cursors) {
        cursor.load.id = std::ssize(loads);
        loads.push_back(cursor.load);
      }
      const auto room = is_limited ? read_ahead.room(loads, 0, now) : ReadAhead::kUnlimited;
      auto input = has_input ? std::min(room, kRecordsPerTick) : 0;
      for (auto& cursor : cursors) {
        cursor.load.pending += input;
        const auto finished = cursor.work(now);
        if (cursor.load.is_steps) input = std::llround(static_cast<double>(finished) * cursor.outputs_per_input);
      }
    }
    return *this;
  }
  const CursorLoad& last() const { return cursors.back().load; }
};

const PacedCursor kSlowWebhook{.per_delivery = 100ms, .max_records = 16}, kFastTable{.per_delivery = 10ms};

TEST(ReadAhead, ASlowDestinationHasAFewSecondsOfWorkWaiting) {
  for (const auto& [cursor, per_second, seconds] :
       {std::tuple(kSlowWebhook, 160, 4), {{.per_record = 1ms}, 1000, 13}, {{.per_record = 50ms}, 20, 13}}) {
    PacedPart part{{cursor}};
    for (int second = 0; second < 120; ++second) ASSERT_LE(part.run(1s).last().pending, per_second * seconds);
    EXPECT_GT(part.last().finished, per_second * 105);
  }
}

TEST(ReadAhead, ThroughputDoesNotFall) {
  for (const auto& [latency, warm_up] : {std::pair(0ms, 1s), {10ms, 1s}, {200ms, 5s}, {1000ms, 30s}, {3000ms, 150s}}) {
    const auto throughput = [delivery = latency, start = warm_up](bool is_limited) {
      PacedPart part{{{.per_delivery = delivery}}, is_limited};
      const auto before = part.run(start).last().finished;
      return part.run(30s).last().finished - before;
    };
    EXPECT_GE(throughput(true), throughput(false) * 99 / 100) << latency.count() << " ms";
  }
}

TEST(ReadAhead, AnIdlePeriodKeepsTheSpeed) {
  PacedPart part{{kFastTable}};
  part.run(5s).has_input = false;
  part.run(60s).has_input = true;
  const auto before = part.last().finished;
  EXPECT_GE(part.run(100ms).last().finished - before, 45'000);
}

TEST(ReadAhead, AnOutageFillsTheJournalButAShortOneDoesNot) {
  for (const bool reports_failure : {true, false}) {
    PacedPart part{{kSlowWebhook}};
    part.run(10s).cursors[0].is_down = true;
    part.cursors[0].load.is_failing = reports_failure;
    EXPECT_LT(part.run(reports_failure ? 2s : 14s).last().pending, 1000);
    EXPECT_GT(part.run(2s).last().pending, 100'000);

    part.cursors[0].is_down = false;
    const auto backlog = part.run(1s).last().pending;
    EXPECT_LT(part.run(10s).last().pending, backlog) << "reading stops again";
  }
}

TEST(ReadAhead, APausedOrCollectingDestinationSetsNoLimit) {
  for (const auto flag : {&CursorLoad::is_paused, &CursorLoad::is_collecting}) {
    PacedPart part{{{.is_down = true}}};
    part.cursors[0].load.*flag = true;
    EXPECT_EQ(part.run(100ms).last().pending, 50'000);
  }
}

TEST(ReadAhead, TheFastestWorkingDestinationDecides) {
  EXPECT_GT((PacedPart{{kSlowWebhook, kFastTable}}.run(2s).last().finished), 900'000);
  EXPECT_LT((PacedPart{{{.is_down = true}, kSlowWebhook}}.run(60s).last().pending), 1000);
}

TEST(ReadAhead, SlowStepsOrASlowDestinationAfterStepsDecide) {
  for (auto cursors : {std::vector{kSlowWebhook, kFastTable}, std::vector{kFastTable, kSlowWebhook}}) {
    cursors[0].load.is_steps = true;
    PacedPart part{cursors};
    part.run(60s);
    EXPECT_LT(part.cursors[0].load.pending + part.last().pending, 1500);
    EXPECT_GT(part.last().finished, 9000);
  }
}

TEST(ReadAhead, StepsThatDropOrMultiplyRecordsDoNotDistortIt) {
  for (const double outputs : {0.0, 0.001}) {
    PacedPart filtered{{{.outputs_per_input = outputs, .load = {.is_steps = true}}, kFastTable}};
    EXPECT_GT(filtered.run(5s).cursors[0].load.finished, 2'000'000) << outputs;
  }
  PacedPart split{{{.outputs_per_input = 20, .load = {.is_steps = true}}, kSlowWebhook}};
  EXPECT_LT(split.run(60s).last().pending, 1000);
  EXPECT_GT(split.last().finished, 9000);
}

TEST(Probation, AConnectionEndsOnlyAFailureToConnect) {
  const core::Timestamp start{1h};
  Probation probation;
  probation.observe_failure(start);
  EXPECT_FALSE(probation.is_over(start + 1h));
  probation.observe_connection(start);
  EXPECT_TRUE(probation.is_over(start));

  probation.observe_failure(start + 30s);
  probation.observe_connection(start + 31s);
  EXPECT_FALSE(probation.is_over(start + 65s)) << "it may be blocked as before";
  EXPECT_TRUE(probation.is_over(start + 75s));
  probation.observe_progress();
  EXPECT_TRUE(probation.is_over(start + 32s));

  probation.observe_failure(start + 40s);
  probation.observe_connection(start + 41s);
  EXPECT_TRUE(probation.is_over(start + 41s)) << "the last run made progress";
}

TEST(Losses, KeepTheirStoredFormat) {
  LossAccount account(7, 2);
  account.add(0, "earlier", {});
  account.add(4, "abcdefghijklmnopq", core::from_unix_micros(9));
  std::vector<core::SeenRow> rows;
  account.take_changes(rows);
  account.take_changes(rows);
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_TRUE(rows[0].ids.empty());
  EXPECT_EQ(rows[1].source, -7);
  EXPECT_EQ(rows[1].serial, 0x2'0000'0000'0001);
  EXPECT_EQ(rows[1].ids, (std::vector<core::PositionId>{{5, 9}, {0x6867666564636261, 0x706f6e6d6c6b6a69}, {0x71, 0}}));
  EXPECT_EQ(Losses::decode(rows[1]).last_reason, "abcdefghijklmnopq");
}

}  // namespace
}  // namespace flexi::pipeline
