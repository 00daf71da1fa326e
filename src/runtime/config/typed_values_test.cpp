// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/typed_values.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

using testing::ElementsAre;

TEST(TypedValues, Switches) {
  for (const char* yes : {"true", "TRUE", "Yes", "on", "1", " true "}) EXPECT_EQ(parse_switch(yes), true) << yes;
  for (const char* no : {"false", "False", "NO", "Off", "0"}) EXPECT_EQ(parse_switch(no), false) << no;
  for (const char* neither : {"", "2", "enabled", "truee"}) EXPECT_FALSE(parse_switch(neither)) << neither;
}

TEST(TypedValues, QuotesAroundAValueAreNotItsOwn) {
  for (const char* text : {"a b", "\"a b\"", "'a b'", " a b\n", " \"a b\" "}) EXPECT_EQ(unquoted(text), "a b") << text;
  for (const char* text : {"\"", "'a", "a'b'", "'a' or 'b'", "host='a b'"}) EXPECT_EQ(unquoted(text), text);
  EXPECT_EQ(unquoted("\"\""), "");
}

TEST(TypedValues, Lists) {
  for (const char* text :
       {"a,b", " a , b ,", "[a, b]", "[\"a\", \"b\"]", "\"a\",\"b\"", "'a','b'", "\"a,b\"", "a\nb\n", ",a,,b"})
    EXPECT_THAT(parse_list(text), ElementsAre("a", "b")) << text;
  EXPECT_THAT(parse_list("\"http://a,b:80\", grpc://c"), ElementsAre("http://a,b:80", "grpc://c"));
  for (const char* nothing : {"", " ", "[]", ",", "\"\""})
    EXPECT_THAT(parse_list(nothing), testing::IsEmpty()) << nothing;
  EXPECT_THAT(parse_list("it's,fine"), ElementsAre("it's", "fine"));
}

}  // namespace
}  // namespace flexi::runtime
