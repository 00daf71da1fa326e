// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "pipeline/progress.hpp"
#include "tests/simulation/seeds.hpp"
#include "tests/simulation/world.hpp"

namespace flexi::simulation {
namespace {

using testing::HasSubstr;

TEST(Simulation, RandomSchedulesKeepTheInvariants) {
  const auto first = first_seed(), count = schedule_count(1500);
  for (auto seed = first; seed < first + count; ++seed)
    ASSERT_EQ(World({seed}).run(), "") << "FLEXI_SIMULATION_SEED=" << seed;
}

TEST(Simulation, ACrashAtEveryCommitBoundaryKeepsThem) {
  std::uint64_t schedules = 0;
  for (std::uint64_t seed = 0; schedules < schedule_count(1500); ++seed)
    for (int point = 0, points = 1; point < points; ++point, ++schedules) {
      World world({seed, point});
      ASSERT_EQ(world.run(), "") << "seed " << seed << ", crash point " << point;
      points = world.crash_points();
    }
}

std::string first_violation_with(const std::function<void(core::Transaction&)>& defect) {
  for (std::uint64_t seed = 0; seed < 500; ++seed)
    if (auto violation = World({.seed = seed, .defect = defect}).run(); !violation.empty()) return violation;
  return "none";
}

TEST(Simulation, CatchesACheckpointThatIsNotCommittedWithItsBatch) {
  const auto defect = [](core::Transaction& transaction) {
    if (!transaction.batches.empty()) transaction.sources.clear();
  };
  EXPECT_THAT(first_violation_with(defect), HasSubstr("in the journal twice"));
}

TEST(Simulation, CatchesRedeliveriesThatAreForgottenInACrash) {
  EXPECT_THAT(first_violation_with([](core::Transaction& transaction) { transaction.seen.clear(); }),
              HasSubstr("in the journal twice"));
}

TEST(Simulation, CatchesACursorThatIsOnlyAHighWaterMark) {
  const auto defect = [](core::Transaction& transaction) {
    for (auto& change : transaction.changes) {
      if (!change.progress) continue;
      auto progress = pipeline::Progress::decode(*change.progress);
      progress.pending.clear();
      change.progress = progress.encode();
    }
  };
  EXPECT_THAT(first_violation_with(defect),
              testing::AnyOf(HasSubstr("lacks messages"), HasSubstr("the counts differ")));
}

TEST(Simulation, CatchesDeadLettersThatAreCountedButNotKept) {
  EXPECT_THAT(first_violation_with([](core::Transaction& transaction) { transaction.held.clear(); }),
              HasSubstr("lacks messages"));
}

}  // namespace
}  // namespace flexi::simulation
