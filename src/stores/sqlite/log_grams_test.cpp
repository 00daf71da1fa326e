// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/log_grams.hpp"

#include <gtest/gtest.h>

#include <random>

namespace flexi::stores::sqlite {
namespace {

std::string random_word(std::mt19937& random, std::size_t length) {
  std::string word;
  while (word.size() < length) word += static_cast<char>('a' + random() % 26);
  return word;
}

TEST(LogGrams, WhatStandsThereIsNeverMissed) {
  std::mt19937 random(1);
  for (std::size_t texts : {0u, 1u, 10u, 3000u}) {
    GramFilter filter;
    std::vector<std::string> all;
    for (std::size_t i = 0; i < texts; ++i) filter.add(all.emplace_back(random_word(random, i % 60)));
    const auto taken = filter.take();
    for (auto& text : all)
      for (std::size_t at = 0; at < text.size(); at += 7)
        for (std::size_t size : {1u, 2u, 3u, 4u, 5u, 20u})
          ASSERT_TRUE(Grams(std::string_view(text).substr(at, size)).may_stand_in(taken)) << text;
    EXPECT_EQ(GramFilter().take(), filter.take()) << "the next begins anew";
  }
}

TEST(LogGrams, WhatIsNotThereIsSeldomSuspected) {
  std::mt19937 random(2);
  GramFilter filter;
  for (int i = 0; i < 512; ++i)
    filter.add("order " + std::to_string(random() % 1'000'000) + " was shipped to customer " + random_word(random, 8));
  const auto taken = filter.take();
  EXPECT_LE(taken.size(), 32u * 1024);
  int suspected = 0;
  for (int i = 0; i < 1000; ++i) suspected += Grams(random_word(random, 8)).may_stand_in(taken);
  EXPECT_LT(suspected, 10);
}

TEST(LogGrams, ASingleByteMayStandAnywhere) {
  EXPECT_TRUE(Grams("x").may_stand_in(GramFilter().take()));
  EXPECT_FALSE(Grams("xy").may_stand_in(GramFilter().take()));
  EXPECT_TRUE(Grams("xy").may_stand_in("")) << "a filter that is none excludes nothing";
}

}  // namespace
}  // namespace flexi::stores::sqlite
