// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/json_fault.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

TEST(JsonFault, NamesPlaceAndCause) {
  const std::pair<const char*, const char*> table[] = {
      {"{\n  \"name\": \"é\" \"data\": 1\n}", "line 2, column 15: unexpected \""},
      {"{\"a\": 1,\n}", "line 2, column 1: a comma before } is not allowed"},
      {"{'a': 1}", "line 1, column 2: strings must be quoted with \", not with '"},
      {"{“a”: 1}", "line 1, column 2: strings must be quoted with \", not with “"},
      {"{\"a\": \"b\nc\"}", "line 1, column 9: a line break or tab in a string must be written as \\n or \\t"},
      {"{\"a\": 1", "line 1, column 8: the text ends too soon"},
      {"", "line 1, column 1: the text ends too soon"},
      {"{} {}", "line 1, column 4: unexpected data after the value"},
      {"{\"a\": \"\xE9\"}", "line 1, column 8: the byte 0xE9 is not valid UTF-8: save the text as UTF-8"},
  };
  for (auto& [text, fault] : table) EXPECT_EQ(json_fault(text), fault) << text;
  for (const char* right : {"{}", " [1, \"a\"] ", "1"}) EXPECT_EQ(json_fault(right), "") << right;
  EXPECT_EQ(with_json_fault("wrong", "{"), "wrong: line 1, column 2: the text ends too soon");
  EXPECT_EQ(with_json_fault("wrong", "{}"), "wrong");
  EXPECT_EQ(with_json_line_fault("wrong", "{"), "wrong: column 2: the text ends too soon");
  EXPECT_EQ(with_json_line_fault("wrong", "\xFF\xFE{"), "wrong: it is UTF-16: save or send it as UTF-8");
}

}  // namespace
}  // namespace flexi::runtime
