// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/unicode.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

constexpr const char *kComposed = "\u00e9", *kDecomposed = "e\u0301";

TEST(Unicode, TheSameLettersHaveOneFormEach) {
  for (auto typed : {kComposed, kDecomposed}) {
    EXPECT_EQ(composed(typed), kComposed);
    EXPECT_EQ(decomposed(typed), kDecomposed);
  }
  EXPECT_EQ(composed("\u00ea\u0301"), "\u1ebf") << "as a Vietnamese keyboard types it: neither of both";
  EXPECT_EQ(decomposed("\u1ebf"), "e\u0302\u0301");
  for (auto same : {"", "plain", "Весна", "李"}) EXPECT_EQ(composed(same) + decomposed(same), std::string(same) + same);
}

TEST(Unicode, CaseIsThatOfAllLetters) {
  EXPECT_EQ(without_case("Boss@Example.COM"), "boss@example.com");
  EXPECT_EQ(without_case("\u00c9MILE@example.com"), without_case("e\u0301mile@EXAMPLE.com"));
  EXPECT_EQ(without_case("ВЕСНА@пример.рф"), "весна@пример.рф");
  EXPECT_NE(without_case("wei\u00df@example.com"), without_case("weiss@example.com")) << "two people";
}

TEST(Unicode, WhatIsNoTextOrTooLongStaysAsItIs) {
  EXPECT_EQ(composed("e\u0301\xff"), "e\u0301\xff");
  EXPECT_EQ(without_case("A\xff\u00c9"), "a\xff\u00c9");
  std::string longer;
  while (longer.size() <= 4096) longer += kDecomposed;
  EXPECT_EQ(composed(longer), longer);
}

TEST(Unicode, BlanksAreSeenWhateverTheirKind) {
  for (auto bad : {" ", "\t", "a\r\nb", "\x7f", "\u00a0a@b", "a@b\u00a0", "\u202fa@b", "\u2007", "\u3000", "\u200ba@b",
                   "\ufeffa@b", "\u202aa@b\u202c", "a\u00ad@b", "\u2028"})
    EXPECT_TRUE(has_invisible(bad)) << bad;
  for (auto good : {"", "a@b", "ü@exämple.de", "李@例え.jp", "\u0645\u06cc\u200c\u062e@b",
                    "\U0001f469\u200d\U0001f680@b", "\u2764\ufe0f@b"})
    EXPECT_FALSE(has_invisible(good)) << good;
}

}  // namespace
}  // namespace flexi::runtime
