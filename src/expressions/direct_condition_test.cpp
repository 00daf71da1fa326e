// SPDX-License-Identifier: Apache-2.0
#include "expressions/direct_condition.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "expressions/expression.hpp"

namespace flexi::expressions {

namespace {

TEST(DirectCondition, AgreesWithSqlite) {
  const std::vector<std::string> comparisons{"=", "==", "!=", "<>", "<", "<=", ">", ">="}, connectives{" AND ", " or "};
  const std::vector<std::string> constants{
      "0",      "250",        "250.0",       "0.1",   "9007199254740993", "0.1000000000000001", "''",
      "'paid'", "'it''s'",    "'ü'",         "'250'", "'2026-03-01'",     "'2026-03-01 10:00'", "'10:00'",
      "'2026'", "'infinity'", "'01.03.2026'"};
  const std::vector<std::string> values{
      "0",
      "-0",
      "250",
      "250.0",
      "2.5e2",
      "249.99999999999999",
      "-251",
      "0.1",
      "1e999",
      "1e-999",
      "9007199254740992",
      "9007199254740993",
      "99999999999999999999",
      "null",
      "null",
      "true",
      "[]",
      "{}",
      R"("")",
      R"("paid")",
      R"("Paid")",
      R"("paid ")",
      R"("paid\u0000")",
      R"("it's")",
      R"("\u00fc")",
      R"("z")",
      R"("2026-03-01T10:00:00Z")",
      R"("2026-03-01 01:00:00+01")",
      R"("2026-02-30")",
      R"("10:00:00")",
      R"("-infinity")",
      R"("01.03.2026")",
      R"("1.3.26")",
      R"({"$date":"2026-03-01T10:00:00Z"})",
      R"("0.10")",
      R"("1.250,0")",
      R"("250")"};
  std::mt19937 random(1);
  const auto any_of = [&random](const std::vector<std::string>& texts) { return texts[random() % texts.size()]; };
  std::string german;
  core::append_header(german, {"dates", "dmy"});
  core::append_header(german, {"decimal", ","});
  int decided = 0;
  for (int round = 0; round < 300; ++round) {
    const auto names = std::string_view("abcd").substr(0, 1 + random() % 4);
    std::string text;
    for (const char name : names)
      text +=
          (text.empty() ? "" : any_of(connectives)) + "$." + name + " " + any_of(comparisons) + " " + any_of(constants);
    const auto direct = DirectCondition::compile(tokenize(text).value());
    ASSERT_TRUE(direct) << text;
    const auto [sql, fields] = rewrite(tokenize(text).value(), Use::condition).value();
    const Program program{.sql = sql, .yields = Program::Yields::truth, .fields = fields};
    const auto sqlite = Statement::prepare(program).value();
    for (int record = 0; record < 80; ++record) {
      std::string json = "{";
      for (const char name : names) json += std::string{'"', name, '"', ':'} + any_of(values) + ",";
      json.back() = '}';
      Arena arena;
      const core::Entry entry{.record = {.value = json},
                              .is_csv_row = record % 4 == 0,
                              .cell_format = record % 8 == 0 ? std::string_view(german) : ""};
      Document document(entry, "", arena);
      const auto holds = direct->test(document);
      if (!holds) continue;
      const auto expected = sqlite->evaluate(document);
      ASSERT_TRUE(expected && expected.value().text == Value::boolean(*holds).text) << text << " on " << json;
      ++decided;
    }
  }
  EXPECT_GT(decided, 3000);
}

TEST(DirectCondition, LeavesOtherFormsToSqlite) {
  for (const auto* text : {"$.a = 1 + 1", "$.a = 'x' COLLATE NOCASE", "NOT $.a = 1", "$.a = $.b", "$.a = 0x10",
                           "$.a = 1 AND $.b", "$.a + 1", "key = 'x'", "$.a = 1 = 0"})
    EXPECT_FALSE(DirectCondition::compile(tokenize(text).value())) << text;
}

}  // namespace

}  // namespace flexi::expressions
