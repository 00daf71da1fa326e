// SPDX-License-Identifier: Apache-2.0
#include "tables/masks/leaks.hpp"

#include <gtest/gtest.h>

#include "tables/masks/column_patterns.hpp"

namespace flexi::tables {
namespace {

const ColumnDecisions kDecisions{.masks = {{"email", true}, {"*token*", true}, {"accepted", false}},
                                 .edits = {{"removed", ""}, {"edited", "email"}}};

bool has_twin(std::initializer_list<const char*> rows) {
  TwinColumns twins(kDecisions);
  runtime::JsonMembers parser;
  for (const auto* row : rows)
    if (parser.parse(row)) twins.add(parser.members());
  return !twins.check("users", [](const std::string&) { return true; });
}

TEST(ColumnPatterns, AStarStandsForAnyCharacters) {
  for (const auto* pattern : {"*", "*token*", "api*", "*TOKEN", "a*t*n", "apitoken*", "**"})
    EXPECT_TRUE(pattern_matches(pattern, "apiToken")) << pattern;
  for (const auto* pattern : {"apiToken", "token*", "*api", "a*n*n", "apitokens*", "apit*token"})
    EXPECT_FALSE(pattern_matches(pattern, "apiToken")) << pattern;
}

TEST(ColumnPatterns, TheExactNameWinsAndThenTheLongestPattern) {
  const std::vector<std::string> names{"*", "*token*", "token"};
  EXPECT_EQ(*find_column_rule(names, "token"), "token");
  EXPECT_EQ(*find_column_rule(names, "tokens"), "*token*");
  EXPECT_EQ(*find_column_rule(names, "id"), "*");
}

TEST(Leaks, AMemberWithAMaskedNameIsFoundAtAnyDepth) {
  for (const auto* json : {R"({"email":"a"})", R"( [{"to": {"EMail" : ["a"]}}])", R"({"a":"\"\\","my_token":1)"})
    EXPECT_FALSE(kDecisions.check_members("users", "data", json)) << json;
  for (const auto* json : {R"({"kind":"email"})", R"({"email":true,"token":null})", R"({"email":""})",
                           R"({"accepted":1})", R"(my "email": none)", R"({"\)", ""})
    EXPECT_TRUE(kDecisions.check_members("users", "data", json)) << json;
  for (const auto* column : {"email", "accepted", "removed", "edited"})
    EXPECT_TRUE(kDecisions.check_members("users", column, R"({"email":"a"})")) << column;
  EXPECT_FALSE(kDecisions.check_members("users", "edited", R"({"token":"a"})"));
}

TEST(Leaks, ATwinEqualsAMaskedColumnInEveryRow) {
  EXPECT_TRUE(has_twin({R"({"email":"a","login":"A"})", R"({"email":null,"login":""})"}));
  EXPECT_FALSE(has_twin({R"({"email":"a","login":"a"})", R"({"email":"b","login":"c"})"}));
  EXPECT_FALSE(has_twin({R"({"email":"a","login":"a"})", R"({"login":"c"})"}));
  EXPECT_FALSE(has_twin({R"({"email":"","login":""})"}));
  EXPECT_FALSE(has_twin({R"({"email":"a","accepted":"a","removed":"a","token":"a"})"}));
}

}  // namespace
}  // namespace flexi::tables
