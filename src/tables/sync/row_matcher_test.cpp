// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/row_matcher.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "tables/sync/source_pace.hpp"

namespace flexi::tables {
namespace {

using namespace std::chrono_literals;

TEST(RowMatcher, FindsTheDifferenceInAnyOrderAndWithAnyWindow) {
  std::mt19937_64 random(1);
  for (const std::size_t window : {1U, 100U, 1'000'000U}) {
    std::vector<std::uint64_t> stored, source;
    for (int i = 0; i < 200'000; ++i) {
      const auto hash = random();
      if (random() % 50 != 0) stored.push_back(hash);
      if (random() % 50 != 0) source.push_back(hash);
    }
    if (window < 1'000) std::ranges::shuffle(source, random);
    RowMatcher matcher(window);
    for (std::size_t i = 0; i < std::max(stored.size(), source.size()); ++i) {
      if (i < stored.size()) matcher.add_stored(stored[i], i);
      if (i < source.size()) matcher.add_source(source[i]);
    }
    std::vector<bool> is_gone(stored.size());
    const auto is_changed = matcher.finish([&](std::uint64_t id) -> core::Result<void> {
      is_gone[id] = true;
      return core::ok();
    });

    const auto absent_from = [](std::vector<std::uint64_t> others, const std::vector<std::uint64_t>& own) {
      std::ranges::sort(others);
      std::vector<bool> is_absent;
      for (const auto hash : own) is_absent.push_back(!std::ranges::binary_search(others, hash));
      return is_absent;
    };
    EXPECT_EQ(is_changed.value(), absent_from(stored, source)) << window;
    EXPECT_EQ(is_gone, absent_from(source, stored)) << window;
  }
}

TEST(RowMatcher, MatchesAtOnceAgainSoonAfterAGap) {
  for (const std::uint64_t gap : {1U, 7U, 8U, 500U}) {
    RowMatcher matcher;
    for (std::uint64_t hash = 0; hash < 2'000; ++hash) matcher.add_stored(hash, hash);
    int waiting = 0;
    for (std::uint64_t hash = gap; hash < 2'000; ++hash) waiting += matcher.add_source(hash) ? 0 : 1;
    EXPECT_LE(waiting, 4) << gap;
    EXPECT_TRUE(matcher.finish([](std::uint64_t) -> core::Result<void> { return core::ok(); }));
    EXPECT_EQ(matcher.matched_count(), 2'000 - gap);
  }
}

TEST(RowMatcher, ARowMatchesOnlyOnce) {
  RowMatcher matcher;
  matcher.add_stored(7, 0);
  matcher.add_stored(8, 1);
  matcher.add_stored(8, 2);
  matcher.add_source(7);
  matcher.add_changed();
  matcher.add_source(7);
  matcher.add_source(8);
  std::set<std::uint64_t> gone;
  const auto is_changed = matcher.finish([&](std::uint64_t id) -> core::Result<void> {
    gone.insert(id);
    return core::ok();
  });
  EXPECT_EQ(is_changed.value(), (std::vector{false, true, true, false}));
  EXPECT_EQ(gone.size(), 1U);
  EXPECT_EQ(matcher.matched_count(), 2U);
}

/// @return after how many batches it gives up, or `batches`
int batches_until_slow(std::chrono::milliseconds wait, std::chrono::milliseconds work, bool has_rows, int batches) {
  SourcePace pace;
  auto now = SourcePace::Clock::now();
  for (int batch = 0; batch < batches; ++batch) {
    if (pace.end_wait(has_rows, now += wait)) return batch;
    pace.end_work(now += work);
  }
  return batches;
}

TEST(SourcePace, GivesUpOnlyIfTheLoadMostlyWaits) {
  EXPECT_EQ(batches_until_slow(10ms, 10ms, true, 10'000), 10'000);
  EXPECT_LT(batches_until_slow(100ms, 10ms, true, 10'000), 30);
  EXPECT_EQ(batches_until_slow(500ms, 1s, false, 10'000), 3);
}

}  // namespace
}  // namespace flexi::tables
