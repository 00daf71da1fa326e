// SPDX-License-Identifier: Apache-2.0
#include "engine/delete_limit.hpp"

#include <gtest/gtest.h>

namespace flexi::engine {
namespace {

bool allows_loss(std::string_view limit, const RowLoss& loss) {
  return DeleteLimit::parse(limit).value().check(loss).has_value();
}

TEST(DeleteLimit, AFileMayLoseHalfOfItsRowsOrAHundred) {
  EXPECT_TRUE(allows_loss("", {.old_rows = 1'000, .new_rows = 500, .may_be_cut_off = true}));
  EXPECT_FALSE(allows_loss("", {.old_rows = 1'000, .new_rows = 499, .may_be_cut_off = true}));
  EXPECT_TRUE(allows_loss("", {.old_rows = 101, .new_rows = 1, .may_be_cut_off = true}));
  EXPECT_FALSE(allows_loss("", {.old_rows = 102, .new_rows = 1, .may_be_cut_off = true}));
  EXPECT_TRUE(allows_loss("", {.old_rows = 1'000, .new_rows = 1}));
  EXPECT_TRUE(allows_loss("none", {.old_rows = 1'000, .new_rows = 1, .may_be_cut_off = true}));
}

TEST(DeleteLimit, AChosenOneJudgesDeletesOrElseTheShrinkage) {
  for (const auto* limit : {"10%", "20"}) {
    EXPECT_TRUE(allows_loss(limit, {.old_rows = 200, .new_rows = 200, .deleted = 20, .has_key = true}));
    EXPECT_FALSE(allows_loss(limit, {.old_rows = 200, .new_rows = 200, .deleted = 21, .has_key = true}));
    EXPECT_TRUE(allows_loss(limit, {.old_rows = 200, .new_rows = 180, .deleted = 200}));
    EXPECT_FALSE(allows_loss(limit, {.old_rows = 200, .new_rows = 179, .deleted = 200}));
  }
}

TEST(DeleteLimit, RefusesOtherTexts) {
  for (const auto* text : {"%", "-1", "1.5", "101%", "1e3", "nan", "10 %", "1.2.3%"})
    EXPECT_FALSE(DeleteLimit::parse(text)) << text;
  EXPECT_TRUE(DeleteLimit::parse("0.5%"));
}

}  // namespace
}  // namespace flexi::engine
