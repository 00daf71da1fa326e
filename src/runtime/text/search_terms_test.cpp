// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/search_terms.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

bool finds(std::string_view query, std::string_view data, std::string_view name = "") {
  return SearchTerms::parse(query).value().match(folded(name), folded(data));
}

TEST(SearchTerms, StandAnywhereInAnyOrder) {
  EXPECT_TRUE(finds("time", "a timeout"));
  EXPECT_TRUE(finds("out time", "a timeout"));
  EXPECT_TRUE(finds("shop time", "a timeout", "web-shop")) << "one in the name, one in the data";
  EXPECT_FALSE(finds("time absent", "a timeout"));
  EXPECT_TRUE(finds("", "anything"));
  EXPECT_TRUE(finds(" \t\u3000 ", "anything")) << "blanks of any script";
}

TEST(SearchTerms, HaveNeitherCaseNorAccents) {
  for (auto way : {"MÁLAGA", "malaga", "Ma\u0301laga", "ma\u0301LAGA", "lag"}) {
    EXPECT_TRUE(finds(way, "to Málaga")) << way;
    EXPECT_TRUE(finds(way, "to MA\u0301LAGA")) << way;
  }
  EXPECT_TRUE(finds("STRASSE", "Hauptstraße"));
  EXPECT_TRUE(finds("ΟΔΟΣ", "οδός"));
  EXPECT_TRUE(finds("Ёлка", "елка"));
  EXPECT_FALSE(finds("か", "が")) << "another letter, not an accent";
}

TEST(SearchTerms, AreFoundWhereWordsHaveNoBlanks) {
  EXPECT_TRUE(finds("超时", "数据库连接超时，请重试"));
  EXPECT_TRUE(finds("接続 エラー", "データベース接続エラー"));
  EXPECT_TRUE(finds("หมดเวลา", "การเชื่อมต่อหมดเวลา"));
  EXPECT_FALSE(finds("หมดเวลี", "การเชื่อมต่อหมดเวลา")) << "vowels count";
  EXPECT_FALSE(finds("하", "한국")) << "a part of a syllable is none of its text";
}

TEST(SearchTerms, FindWordsWithOtherPunctuationBetweenThem) {
  for (auto text : {"foo-bar", "a foo.bar", "(Foo, Bar)", "foo bar"}) EXPECT_TRUE(finds("foo-bar", text)) << text;
  for (auto text : {"bar foo", "foo x bar", "xfoo bar", "foo barx", "foobar"})
    EXPECT_FALSE(finds("foo-bar", text)) << text;
  EXPECT_TRUE(finds("xfoo-ba", "xfoo-bar")) << "as it stands it may be a part";
  EXPECT_TRUE(finds("foo-ba*", "foo bar"));
  EXPECT_TRUE(finds("ba*", "foo bar"));
  EXPECT_FALSE(finds("ar*", "foo bar"));
  EXPECT_TRUE(finds("\"bar\"", "foo bar"));
  EXPECT_TRUE(finds("->", "a->b"));
  EXPECT_FALSE(finds("->", "a-b"));
}

TEST(SearchTerms, AreNotWithoutEnd) {
  std::string query;
  for (int i = 0; i < 64; ++i) query += "w ";
  EXPECT_TRUE(SearchTerms::parse(query));
  EXPECT_EQ(SearchTerms::parse(query + "w").error().kind, core::ErrorKind::invalid_argument);
}

TEST(SearchTerms, WhatIsNoUtf8IsTakenAsItIs) {
  EXPECT_TRUE(finds("AB", "\xff ab \xc3"));
  EXPECT_FALSE(finds("\xff", "ab"));
  EXPECT_EQ(folded("\u0301"), "");
  EXPECT_EQ(folded(""), "");
}

TEST(SearchTerms, KnowTheLettersThatAreOneToThem) {
  const auto letters = letters_of(folded("Éx"));
  ASSERT_EQ(letters.size(), 2u);
  EXPECT_EQ(letters[0].first, "e");
  EXPECT_NE(letters[0].second.find("é"), std::string::npos);
  EXPECT_EQ(letters[1].first, "x");
}

}  // namespace
}  // namespace flexi::runtime
