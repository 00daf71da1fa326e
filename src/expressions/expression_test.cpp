// SPDX-License-Identifier: Apache-2.0
#include "drivers/sqlite/expression.hpp"

#include <gtest/gtest.h>

#include <thread>

namespace flexi::drivers::sqlite {
namespace {

constexpr std::string_view kOrder = R"({"id": 12345678901234567890123, "total": 120.50, "to": {"land": "DE"}, "lines": [{"n": 1}, {"n": 2}]})";

std::string value_of(std::string_view text, std::string_view around = "%") {
  auto expression = Expression::compile(text, {"payload", "key"}, around);
  if (!expression) return "refused: " + expression.error().message;
  const std::string_view values[] = {kOrder, std::string_view()};
  auto value = expression.value()->evaluate(values);
  return value ? value.value().value_or("NULL") : "error: " + value.error().message;
}

TEST(Expression, ReadsAMessage) {
  EXPECT_EQ(value_of("payload ->> '$.total' > 100 AND payload ->> '$.to.land' = 'DE'"), "1");
  EXPECT_EQ(value_of("key"), "NULL");
  EXPECT_EQ(value_of("payload -> '$.id' -- its id"), "12345678901234567890123");
  EXPECT_EQ(value_of("json_object('order', payload -> '$.id', 'sum', payload -> '$.total', 'land', payload ->> '$.to.land')", "json_quote(%)"),
            R"({"order":12345678901234567890123,"sum":120.50,"land":"DE"})");
  EXPECT_EQ(value_of("payload ->> '$.to.land'", "json_quote(%)"), "\"DE\"");
  EXPECT_EQ(value_of("(SELECT sum(value ->> '$.n') FROM json_each(payload, '$.lines'))"), "3");
}

TEST(Expression, SeesAndDoesNothingElse) {
  for (auto* text : {"1); SELECT (1", "(SELECT count(*) FROM sqlite_master)", "load_extension('x')", "readfile('/etc/passwd')", "payload +", "nothing",
                     "1) FROM (SELECT 1); DROP TABLE a; --"})
    EXPECT_TRUE(value_of(text).starts_with("refused: ")) << text << ": " << value_of(text);
  EXPECT_TRUE(value_of("(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n)").starts_with("refused: "));
}

TEST(Expression, SaysWhatItCantRead) {
  auto expression = Expression::compile("payload -> '$.a'", {"payload"}).value();
  const std::string_view broken[] = {"{\"a\""};
  EXPECT_EQ(expression->evaluate(broken).error().message, "malformed JSON");
}

TEST(Expression, RunsOnManyThreads) {
  auto expression = Expression::compile("payload ->> '$.n' + 1", {"payload"}).value();
  std::vector<std::thread> threads;
  for (int n = 0; n < 8; ++n)
    threads.emplace_back([&expression, n] {
      const auto json = "{\"n\":" + std::to_string(n) + "}";
      const std::string_view values[] = {json};
      for (int i = 0; i < 200; ++i) EXPECT_EQ(expression->evaluate(values).value(), std::to_string(n + 1));
    });
  for (auto& thread : threads) thread.join();
}

}  // namespace
}  // namespace flexi::drivers::sqlite
