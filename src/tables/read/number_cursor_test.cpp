// SPDX-License-Identifier: Apache-2.0
#include "tables/read/number_cursor.hpp"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <sstream>

namespace flexi::tables {

namespace {

using TestedNumbers = NumberCursor<int>;

TestedNumbers stored_and_restored(const TestedNumbers& numbers) {
  std::stringstream text;
  numbers.write_gaps(text);
  TestedNumbers restored;
  restored.skip_to(numbers.last());
  restored.read_gaps(text);
  return restored;
}

}  // namespace

TEST(NumberCursor, TakesEachNumberFromBeginOnOnce) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&random] { return static_cast<std::int64_t>(random() % 60) - 20; };
    const CursorBegin begin{.kind = seed % 2 ? CursorBegin::Kind::number : CursorBegin::Kind::earliest,
                            .number = draw()};
    TestedNumbers numbers;
    std::set<std::int64_t> taken;
    for (int step = 0; step < 100; ++step) {
      if (random() % 4 == 0) numbers = stored_and_restored(numbers);
      numbers.begin_at(begin);
      const auto number = draw();
      const bool is_wanted = seed % 2 == 0 || number >= begin.number;
      ASSERT_EQ(numbers.take(number), is_wanted && taken.insert(number).second) << "seed " << seed;
    }
  }
}

TEST(NumberCursor, TakesReusedNumbersAfterARewind) {
  TestedNumbers numbers;
  numbers.begin_at({.kind = CursorBegin::Kind::number, .number = 10});
  for (const auto number : {10, 15, 20}) numbers.take(number);
  numbers.rewind(12);
  for (const auto number : {13, 15, 11, 12, 20}) EXPECT_TRUE(numbers.take(number)) << number;
  EXPECT_FALSE(numbers.take(10));
  numbers.rewind(TestedNumbers::kBeforeAll);
  EXPECT_TRUE(numbers.gaps().empty());
  EXPECT_TRUE(numbers.take(1));
}

TEST(NumberCursor, ASplitGapKeepsItsEvidence) {
  TestedNumbers numbers;
  numbers.skip_to(0);
  numbers.take(9);
  numbers.gaps().at(8).evidence = 7;
  numbers.take(5);
  EXPECT_EQ(numbers.gaps().at(4).evidence, 7);
  EXPECT_EQ(numbers.gaps().at(8).evidence, 7);
}

}  // namespace flexi::tables
