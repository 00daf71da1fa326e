// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/progress_watch.hpp"

#include <gtest/gtest.h>

#include "services/alerts/alert_board.hpp"

namespace flexi::services::alerts {
namespace {

/// Checks a status every ten seconds.
struct WatchedAlerts : testing::Test {
  /// @return the causes of the open alerts
  std::set<std::string> check(const std::string& system) {
    now += std::chrono::seconds(10);
    const auto conditions = conditions_of(system, {}, {});
    auto unknown = watch.stalled_causes(system, conditions, now);
    unknown.merge(explained_causes(system, {}));
    board.look(conditions, now, unknown);
    return board.causes();
  }
  std::set<std::string> source(const std::string& fields) {
    return check(R"({"sources":[{"source":"x://s","label":"a@s",)" + fields + "}]}");
  }
  std::set<std::string> destination(const std::string& fields, const std::string& overdue = "") {
    return check(R"({"destinations":[{"destination":"x://d","label":"a",)" + fields + R"(}],"queue":{"overdue":[)" +
                 overdue + "]}}");
  }

  using Causes = std::set<std::string>;
  ProgressWatch watch{std::chrono::seconds(60)};
  AlertBoard board{{}};
  core::Timestamp now{};
};

TEST_F(WatchedAlerts, ADestinationMustDeliver) {
  const Causes failing{"x://d"};
  for (const auto* progress : {R"("pending":9,"delivered":1)", R"("pending":4)", R"("pending":0)"}) {
    EXPECT_EQ(destination(R"("state":"failing","pending":5,"delivered":7)"), failing);
    for (int i = 0; i < 20; ++i) EXPECT_EQ(destination(R"("state":"ok","pending":6)"), failing) << "it has moved";
    EXPECT_EQ(destination(R"("state":"ok",)" + std::string(progress)), Causes());
  }
}

TEST_F(WatchedAlerts, AFailureDoesNotEndTheAlertOfABacklog) {
  const auto* late = R"({"action":"a","messages":1,"oldest_seconds":900})";
  EXPECT_EQ(destination(R"("state":"lagging","pending":1)", late), Causes{"waiting: a"});
  EXPECT_EQ(destination(R"("state":"failing","pending":1)", late), (Causes{"waiting: a", "x://d"}));
  EXPECT_EQ(destination(R"("state":"ok","delivered":1)"), Causes());

  const std::string queue = R"("queue":{"overdue":[{"action":"log","messages":1,"oldest_seconds":900}]}})";
  EXPECT_EQ(check("{" + queue), Causes{"waiting: log"});
  EXPECT_EQ(check(R"({"readiness":{"parts":{"mongodb":"down"}},)" + queue), (Causes{"mongodb", "waiting: log"}));
}

TEST_F(WatchedAlerts, ASourceMustReadOrCatchUp) {
  const Causes both{"lagging: a@s", "x://s"};
  for (const auto* progress : {R"("taken":1)", R"("lag":0)"}) {
    source(R"("state":"lagging","lag_seconds":900,"taken":5)");
    EXPECT_EQ(source(R"("state":"failing","taken":5)"), both);
    EXPECT_EQ(check("{}"), both) << "it is moving";
    for (int i = 0; i < 20; ++i) EXPECT_EQ(source(R"("state":"read")"), both) << "it has not connected";
    EXPECT_EQ(source(R"("state":"read","lag_seconds":0)"), both);
    EXPECT_EQ(source(R"("state":"read","lag_seconds":0,)" + std::string(progress)), Causes());
  }
}

TEST_F(WatchedAlerts, RetainedWalMustBeMeasuredAgain) {
  const Causes retained{"retained: a@s"};
  EXPECT_EQ(source(R"("state":"read","retained_bytes":1000000000000)"), retained);
  EXPECT_EQ(check("{}"), retained) << "it is being paused";
  EXPECT_EQ(source(R"("state":"paused")"), retained);
  EXPECT_EQ(source(R"("state":"paused","retained_bytes":0)"), Causes());
}

TEST_F(WatchedAlerts, AnIdleOrRemovedSourceNeedsAQuietMinute) {
  for (const auto* system : {R"({"sources":[{"source":"x://s","state":"read","lag_seconds":0}]})", "{}"}) {
    source(R"("state":"failing")");
    for (int i = 0; i < 5; ++i) EXPECT_EQ(check(system), Causes{"x://s"});
    EXPECT_EQ(check(system), Causes());
  }
}

}  // namespace
}  // namespace flexi::services::alerts
