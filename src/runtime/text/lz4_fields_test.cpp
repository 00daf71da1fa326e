// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/lz4_fields.hpp"

#include <gtest/gtest.h>
#include <lz4.h>

#include <random>
#include <string>
#include <vector>

namespace flexi::runtime {
namespace {

/// The buffers have their exact sizes, for the sanitizers.
/// @return the size of the block
std::size_t expect_lz4_round_trip(const std::string& text) {
  const std::vector<char> input(text.begin(), text.end());
  std::vector<char> block(lz4_fields_bound(text.size()));
  const auto size = compress_lz4_fields({input.data(), input.size()}, block.data());
  std::string restored(text.size(), '\0');
  EXPECT_LE(size, LZ4_compressBound(static_cast<int>(text.size())));
  EXPECT_EQ(LZ4_decompress_safe(block.data(), restored.data(), static_cast<int>(size), static_cast<int>(text.size())),
            text.size());
  EXPECT_TRUE(restored == text) << text.size();
  return size;
}

TEST(Lz4Fields, RowsShrink) {
  std::string rows;
  for (int n = 0; n < 5'000; ++n)
    rows += R"({"id":)" + std::to_string(n) + R"(,"customer":)" + std::to_string(n * 7919) + R"(,"status":"paid"})";
  EXPECT_LT(expect_lz4_round_trip(rows), rows.size() / 2);
}

TEST(Lz4Fields, EveryLengthOfMatchesAndLiteralsIsRestored) {
  for (std::size_t length = 0; length < 900; ++length) {
    expect_lz4_round_trip(std::string(length, ','));
    expect_lz4_round_trip(std::string(length, 'a'));
    expect_lz4_round_trip(std::string(length, 'a') + std::string(length + 200, ',') + std::string(200, 'b'));
  }
}

TEST(Lz4Fields, AMatchMayBeOutOfReach) {
  for (std::size_t gap = 65'500; gap < 65'560; ++gap)
    expect_lz4_round_trip(",a long name" + std::string(gap, 'a') + ",a long name" + std::string(300, 'b'));
}

TEST(Lz4Fields, RandomRepetitionsAreRestored) {
  for (unsigned seed = 0; seed < 2'000; ++seed) {
    std::mt19937 random(seed);
    std::string text = ",";
    for (auto pieces = random() % 120; pieces > 0; --pieces) {
      const auto length = random() % (1U << random() % 10);
      if (random() % 2 == 0) text += text.substr(random() % text.size(), length);
      else text.append(random() % 2, ',').append(length % 40, static_cast<char>(random()));
    }
    expect_lz4_round_trip(text);
  }
}

}  // namespace
}  // namespace flexi::runtime
