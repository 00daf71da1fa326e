// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/integer_cursor.hpp"

#include <gtest/gtest.h>

namespace flexi::connectors::mysql {

TEST(NumberPosition, KeepsItsStoredFormat) {
  auto position = NumberPosition::parse("number 1 9 11 12 13 3 7").value_or(NumberPosition());
  EXPECT_TRUE(position.numbers.take(5));
  EXPECT_FALSE(position.numbers.take(5));
  EXPECT_FALSE(position.numbers.take(8));
  EXPECT_TRUE(position.numbers.take(11));
  EXPECT_EQ(position.str(), "number 1 11 11 12 13 3 4 6 7 10 10");
}

}  // namespace flexi::connectors::mysql
