// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <simdjson.h>

#include <random>
#include <string>

#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::runtime {

namespace {

std::string mutated_object(std::mt19937& random) {
  constexpr std::string_view kSamples[] = {
      R"({"a":1,"b":{"c":"\t","d":[1,{"e":null}]},"f":[true],"g":-0.5e+3,"h":"a text of more than sixteen bytes"})",
      R"( { "\u0061" : "\ud83d\ude00\n\"\\\/" , "b" : null , "b\b" : false , "" : "\ufeff\u0000\u00dfü\uffff" } )",
      "{}"};
  constexpr std::string_view kInsertions[] = {"{", "}", "[", "]", ",",   ":",   "\"",      "\\",   " ", "\n", {"\0", 1},
                                              "0", "-", ".", "e", "nul", "\\u", "\\ud800", "\xff", "ü", ""};
  std::string text(kSamples[random() % std::size(kSamples)]);
  for (auto edits = random() % 3; edits > 0; --edits) {
    const auto at = random() % (text.size() + 1);
    const auto removed = random() % 20 == 0 ? text.size() : random() % 3;
    text.replace(at, removed, kInsertions[random() % std::size(kInsertions)]);
  }
  return text;
}

bool has_value_of(const JsonMember& member, simdjson::dom::element value) {
  using Kind = JsonMember::Kind;
  if (value.is_string()) return member.kind == Kind::string && member.text == value.get_string().value();
  auto kind = value.is_null() ? Kind::null : Kind::scalar;
  if (value.is_array()) kind = Kind::array;
  if (value.is_object()) kind = Kind::object;
  simdjson::dom::parser parser;
  return member.kind == kind && simdjson::minify(parser.parse(std::string(member.text))) == simdjson::minify(value);
}

TEST(JsonReader, AgreesWithSimdjson) {
  std::mt19937 random(1);
  simdjson::dom::parser judge;
  JsonMembers parser;
  int compared = 0;
  for (int round = 0; round < 20'000; ++round) {
    auto text = mutated_object(random);
    replace_large_numbers(text);
    simdjson::dom::object object;
    const bool is_valid = judge.parse(text).get(object) == simdjson::SUCCESS;
    ASSERT_EQ(parser.parse(text), is_valid) << text;
    if (!is_valid) continue;
    ASSERT_EQ(parser.members().size(), object.size()) << text;
    for (auto member = parser.members().begin(); const auto field : object) {
      ASSERT_TRUE(member->name == field.key && has_value_of(*member, field.value)) << text;
      ++member;
    }
    ++compared;
  }
  EXPECT_GT(compared, 5000);
}

TEST(JsonReader, ReadsAMemberOfItsLastText) {
  JsonMembers parser;
  ASSERT_TRUE(parser.parse(R"({"a":{"b":"{\"c\":\"\\n\"}"}})"));
  ASSERT_TRUE(parser.parse(parser.members().at(0).text));
  ASSERT_TRUE(parser.parse(parser.members().at(0).text));
  EXPECT_EQ(parser.members().at(0).text, "\n");
}

TEST(JsonReader, LimitsTheDepthOfAMemberAsSimdjsonDoes) {
  for (const std::size_t depth : {1023U, 1024U, 100000U}) {
    const auto value = std::string(depth, '[') + "0" + std::string(depth, ']');
    EXPECT_EQ(JsonMembers().parse("{\"a\":" + value + "}"), is_json(value)) << depth;
  }
}

}  // namespace

}  // namespace flexi::runtime
