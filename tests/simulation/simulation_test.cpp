// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "pipeline/progress.hpp"
#include "tests/simulation/world.hpp"

namespace flexi::simulation {
namespace {

using testing::HasSubstr;

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text && *text ? std::stoull(text) : otherwise;
}

TEST(Simulation, RandomSchedulesKeepTheInvariants) {
  const auto first = from_environment("FLEXI_SIMULATION_SEED", 0), count = from_environment("FLEXI_SIMULATION_SCHEDULES", 1500);
  for (auto seed = first; seed < first + count; ++seed) ASSERT_EQ(World({seed}).run(), "") << "FLEXI_SIMULATION_SEED=" << seed;
}

TEST(Simulation, ACrashAtEveryCommitBoundaryKeepsThem) {
  int schedules = 0;
  for (std::uint64_t seed = 0; schedules < 1500; ++seed)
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
  EXPECT_THAT(first_violation_with([](core::Transaction& transaction) { transaction.seen.clear(); }), HasSubstr("in the journal twice"));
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
  EXPECT_THAT(first_violation_with(defect), testing::AnyOf(HasSubstr("lacks messages"), HasSubstr("the counts differ")));
}

TEST(Simulation, CatchesDeadLettersThatAreCountedButNotKept) {
  EXPECT_THAT(first_violation_with([](core::Transaction& transaction) { transaction.held.clear(); }), HasSubstr("lacks messages"));
}

}  // namespace
}  // namespace flexi::simulation
