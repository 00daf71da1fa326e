// SPDX-License-Identifier: Apache-2.0
#include "engine/filter_steps.hpp"

#include <gtest/gtest.h>

namespace flexi::engine {
namespace {

TEST(FilterSteps, OnlyAStepThatCannotChangeAFieldPassesIt) {
  for (const auto* step : {"where $.id = 1", "remove $.a", "set $.a = $.id, $.user_id = 1", "select $.a, $.id"})
    EXPECT_TRUE(passes_field({step}, "id")) << step;
  for (const auto* step : {"set $.a = 1, $.ID=2", "set $.\"id\" = 1", "mask $['id'] = 1", "set $ = $.after",
                           "select $.a as id", "select $.id + 1 as id", "split $.lines", "call other"})
    EXPECT_FALSE(passes_field({step}, "id")) << step;
}

}  // namespace
}  // namespace flexi::engine
