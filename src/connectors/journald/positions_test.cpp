// SPDX-License-Identifier: Apache-2.0
#include "connectors/journald/positions.hpp"

#include <gtest/gtest.h>

namespace flexi::connectors::journald {
namespace {

TEST(JournaldPositions, KeepTheirStoredFormat) {
  const std::string first = "s=1;i=a;b=b1;m=1;t=2;x=3", second = "s=2;i=1;b=b2;m=4;t=5;x=6";
  const auto stored = second + "\nb1 s=1,i=a,b=b1,m=1,t=2,x=3\nb2 s=2,i=1,b=b2,m=4,t=5,x=6";
  const auto positions = Positions::decode(stored);
  EXPECT_EQ(positions.of("b1").text, first);
  EXPECT_EQ(positions.latest().text, second);
  EXPECT_EQ(positions.encode(), stored);

  EXPECT_EQ(Positions::decode(first).former.text, first);
  EXPECT_EQ(Positions::decode("start").latest().text, "");
  EXPECT_EQ(Positions().encode(), "start");
}

TEST(JournaldPositions, ForgetOnlyTheOldestOfTheMissingBoots) {
  Positions positions;
  for (int boot = 0; boot < 103; ++boot) positions.advance(std::to_string(boot), {"cursor"});
  positions.forget_except({"0"});
  ASSERT_EQ(positions.boots.size(), 101U);
  EXPECT_EQ(positions.boots[0].boot, "0");
  EXPECT_EQ(positions.boots[1].boot, "3");
}

}  // namespace
}  // namespace flexi::connectors::journald
