// SPDX-License-Identifier: Apache-2.0
#include "tables/read/cursor_begin.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace flexi::tables {

TEST(CursorBegin, FitsOnlyTheColumnsOfItsKind) {
  const std::pair<const char*, std::vector<Type>> cases[] = {
      {"earliest", {Type::integer, Type::date, Type::timestamp, Type::timestamptz, Type::text}},
      {"LATEST", {Type::integer, Type::date, Type::timestamp, Type::timestamptz, Type::text}},
      {"-17", {Type::integer}},
      {"20260403", {Type::integer}},
      {"2026-04-03", {Type::date, Type::timestamp, Type::timestamptz}},
      {"2026-04-03 09:30", {Type::timestamp, Type::timestamptz}},
      {"2026-04-03T00:00:00Z", {Type::timestamptz}}};
  for (const auto& [text, wanted] : cases) {
    CursorBegin begin{.text = text};
    ASSERT_TRUE(begin.parse()) << text;
    std::vector<Type> fitting;
    for (const auto type : {Type::integer, Type::date, Type::timestamp, Type::timestamptz, Type::text})
      if (begin.check_fits(type, "the cursor")) fitting.push_back(type);
    EXPECT_EQ(fitting, wanted) << text;
  }
}

TEST(CursorBegin, HoldsTimesInUtc) {
  for (const auto& [text, wanted] :
       {std::pair("2026-04-03T09:30:00.25+02:00", "2026-04-03 07:30:00.250000"),
        {"1900-01-01", "1900-01-01 00:00:00.000000"},
        {"0001-01-01", "0001-01-02 00:00:00.000000"},
        {"9999-12-31", "9999-12-31 00:00:00.000000"}}) {
    CursorBegin begin{.text = text};
    ASSERT_TRUE(begin.parse()) << text;
    EXPECT_EQ(cursor_time_text(Type::timestamp, begin.time), wanted);
  }
}

TEST(CursorBegin, RefusesWhatFitsNoCursor) {
  for (const auto* text : {"", "1.5", "9223372036854775808", "7d", "yesterday", "2026-02-30", "03.04.2026",
                           "2026-04-03'", "2026-04-03 25:00"}) {
    CursorBegin begin{.text = text};
    const auto parsed = begin.parse();
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, testing::HasSubstr("option begin must be"));
  }
}

}  // namespace flexi::tables
