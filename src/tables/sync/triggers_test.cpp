// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/triggers.hpp"

#include <gtest/gtest.h>

namespace flexi::tables {
namespace {

TEST(TriggerTargets, AreTheTablesThatItsTextOrThoseOfItsCalleesName) {
  using Targets = std::vector<std::size_t>;
  const Names tables{R"("raw"."Posts")", "post", "totals"};
  const StoredProgram programs[] = {{"recount", "INSERT INTO log VALUES (1)"}, {"log", "UPDATE totals SET n = n + 1"}};
  EXPECT_EQ(find_trigger_targets("update raw.posts set n = 1 where id = new.post_id", programs, tables), Targets{0});
  EXPECT_EQ(find_trigger_targets("PERFORM Recount()", programs, tables), Targets{2});
  EXPECT_EQ(find_trigger_targets("NEW.updated = (SELECT max(at) FROM posts)", programs, tables), Targets());
}

}  // namespace
}  // namespace flexi::tables
