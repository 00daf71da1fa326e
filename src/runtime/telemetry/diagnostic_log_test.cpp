// SPDX-License-Identifier: Apache-2.0
#include "runtime/telemetry/diagnostic_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

namespace flexi::runtime {
namespace {

using testing::ElementsAre;
using testing::EndsWith;

struct DiagnosticLogTest : testing::Test {
  std::vector<std::string> lines;
  const std::shared_ptr<DiagnosticLog> log =
      std::make_shared<DiagnosticLog>([this](auto& shown) { lines.push_back(shown.line()); },
                                      std::vector<std::string>{"row-dropped"});
  const core::Diagnostics orders{log, "orders", "db"};
};

TEST_F(DiagnosticLogTest, ShowsEachProblemOnce) {
  for (int turn = 0; turn < 3; ++turn) {
    orders.report("value-rounded"_code, "a", "widen it");
    orders.report("value-rounded"_code, "b", "Widen it");
  }
  EXPECT_THAT(lines,
              ElementsAre("warning: [value-rounded] db: a (widen it)", "warning: [value-rounded] db: b. Widen it"));
  EXPECT_EQ(log->latest().at(0).count, 3U);
}

TEST_F(DiagnosticLogTest, ShowsOneExampleForEachSubjectAndAction) {
  for (const auto& reporter : {orders, orders.about("other"), orders.for_action("other")})
    for (const auto* sender : {"a", "b"}) reporter.report("syslog-unparsed"_code, sender);
  EXPECT_THAT(lines, ElementsAre(EndsWith("db: a"), EndsWith("other: a"), EndsWith("db: a")));
}

TEST_F(DiagnosticLogTest, ShowsEventsLessAndLessOften) {
  for (int row = 1; row <= 1000; ++row) orders.report("cursor-row-changed"_code, std::to_string(row));
  ASSERT_EQ(lines.size(), 21U);
  EXPECT_THAT(lines.back(), EndsWith("512 (512 times now)"));
}

TEST_F(DiagnosticLogTest, RemindsAfterAnHour) {
  const auto start = std::chrono::system_clock::now();
  for (int minute = 0; minute < 150; ++minute)
    log->accept_at({"value-rounded"_code, "a"}, start + std::chrono::minutes(minute));
  EXPECT_EQ(lines.size(), 3U);
}

TEST_F(DiagnosticLogTest, AFloodHidesNoOtherCode) {
  orders.report("value-rounded"_code, "a");
  for (int file = 0; file < 5000; ++file) orders.report("file-unreadable"_code, std::to_string(file));
  EXPECT_EQ(lines.size(), 1 + DiagnosticLog::kMaxLinesPerCode);
  EXPECT_THAT(lines.back(), EndsWith("for up to an hour)"));
  EXPECT_EQ(log->latest().at(0).code, "value-rounded");
  orders.report("column-kept"_code, "later");
  EXPECT_THAT(lines.back(), EndsWith("later"));
}

TEST_F(DiagnosticLogTest, ForgetsTheOldestEntries) {
  orders.report("value-rounded"_code, "first");
  for (const auto code : {"file-unreadable"_code, "column-kept"_code, "table-kept"_code})
    for (int i = 0; i < 1000; ++i) orders.report(code, std::to_string(i));
  orders.report("value-rounded"_code, "first");
  EXPECT_THAT(lines.back(), EndsWith("first"));
}

TEST_F(DiagnosticLogTest, KeepsOneShortLine) {
  const std::string filler(DiagnosticLog::kMaxTextBytes - 3, 'x');
  orders.report("value-rounded"_code, "\n\x1b" + filler + "é");
  EXPECT_EQ(log->latest().at(0).problem, "  " + filler + "…");
}

TEST_F(DiagnosticLogTest, NotesAndSilencedCodesAreNoWarnings) {
  orders.report("row-dropped"_code, "a");
  orders.report("csv-header-guessed"_code, "b");
  EXPECT_THAT(lines, ElementsAre("note: [csv-header-guessed] db: b"));
  EXPECT_FALSE(log->has_warned());
  orders.report("value-rounded"_code, "c");
  EXPECT_TRUE(log->has_warned());
}

}  // namespace
}  // namespace flexi::runtime
