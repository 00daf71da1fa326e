// SPDX-License-Identifier: Apache-2.0
#include "tables/ownership.hpp"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <string>

namespace flexi::tables {

namespace {

/// The judge knows whose rows the table has.
TEST(Ownership, AMirrorClearsNoRowsOfOthers) {
  int cleared = 0, waited = 0;
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    Ownership ownership;
    std::set<std::string> writers;
    if (random() % 4 == 0) writers.insert("the user");
    for (int turn = 0; turn < 8; ++turn) {
      const std::string flow(1, "abc"[random() % 3]);
      const ClearOptions options{.own = flow == "c" ? "no" : "auto"};
      if (random() % 4 == 0) {
        join_table(flow, writers.empty(), options, ownership);
        writers.insert(flow);
        continue;
      }
      auto claimed = ownership;
      const auto clears = claim_table("t", flow, writers.empty(), options, claimed);
      waited += !clears;
      if (!clears) continue;
      ownership = claimed;
      cleared += clears.value();
      writers.insert(flow);
      ASSERT_TRUE(!clears.value() || writers.size() == 1) << "seed " << seed;
    }
  }
  EXPECT_GT(cleared, 0);
  EXPECT_GT(waited, 0);
}

}  // namespace

}  // namespace flexi::tables
