// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/change_event.hpp"

#include <gtest/gtest.h>

#include "drivers/changes/debezium/connect_type.hpp"
#include "drivers/changes/debezium/decimals.hpp"
#include "drivers/changes/debezium/envelope.hpp"

namespace flexi::drivers::changes {
namespace {

std::string summary(ChangeParser& parser, std::string_view value, std::string_view key = R"({"id":1})") {
  const auto parsed = parser.parse_any({.value = value, .key = key});
  if (!parsed) return "refused";
  if (parsed.value().keyless) return "keyless";
  const auto& event = *parsed.value().event;
  if (event.kind == ChangeEvent::Kind::none) return "none";
  auto text = event.table;
  for (const auto* row : {&event.key, &event.after})
    for (const auto& field : *row) text.append(" ").append(field.name).append("=").append(field.text);
  for (const auto& name : event.unchanged) text += " ~" + name;
  return text;
}

TEST(ChangeParser, KeepsNothingOfThePreviousEvent) {
  ChangeParser parser;
  EXPECT_EQ(
      summary(parser,
              R"({"op":"u","key":{"k":2},"after":{"a":[1, 2] ,"n":1.50 },"unchanged":["b"],"source":{"table":"t"}})"),
      "t k=2 a=[1, 2] n=1.50 ~b");
  EXPECT_EQ(summary(parser, R"({"op":"u","after":{"a":"__debezium_unavailable_value"},"source":{"table":"u"}})"),
            "u id=1 ~a");
  EXPECT_EQ(summary(parser, R"({"op":"u","key":{"k":2},"after":{"a":"__debezium_unavailable_value"}})"),
            " k=2 a=__debezium_unavailable_value");
  EXPECT_EQ(summary(parser, R"({"op":"c"})"), "refused");
}

TEST(ChangeParser, RefusesMalformedJsonInAnyMember) {
  ChangeParser parser;
  for (const std::string name : {"source", "source", "key", "before", "after", "other"})
    for (const auto* value : {R"({"a":[tru]})", R"({"a":01})", R"({"a" 1})", "{}}"})
      EXPECT_EQ(summary(parser, R"({"op":"t",")" + name + "\":" + value + "}"), "refused") << name << value;
}

TEST(ChangeParser, TakesEventsWithoutAKeyOnlyIfThatIsDeclared) {
  constexpr const char* kEvent = R"({"op":"c","after":{"a":1},"source":{"version":"3","connector":"postgresql"}})";
  ChangeParser parser, declared(AppliedFormat{.name = "debezium"});
  EXPECT_EQ(summary(parser, kEvent, ""), "refused");
  EXPECT_EQ(summary(declared, kEvent, ""), "keyless");
  EXPECT_EQ(summary(parser, R"({"schema":null,"payload":null})"), "none");
}

TEST(ChangeParser, ReadsDebeziumsDocuments) {
  const std::string start = R"({"source":{"version":"3","connector":"mongodb","collection":"c"},)";
  ChangeParser parser, plain(AppliedFormat{.name = "plain"});
  EXPECT_EQ(summary(parser, start + R"("op":"c","after":"{\"_id\": \"a\",\"d\": {\"$date\": 1500}}"})",
                    R"({"id":"\"a\""})"),
            R"(c _id=a _id=a d={"$date":"1970-01-01T00:00:01.500Z"})");
  EXPECT_EQ(summary(parser, start + R"("op":"d"})", R"({"id":"{\"$oid\": \"ab\"}"})"), R"(c _id={"$oid":"ab"})");
  EXPECT_EQ(summary(parser, start + R"("op":"u","after":null})"), "refused");
  EXPECT_EQ(summary(plain, start + R"("op":"u","after":null})"), "none");
}

TEST(ConnectType, ConvertsLogicalTypes) {
  const struct {
    std::string name, value, expected;
  } cases[] = {{"time.Date", "-735160", R"("0044-03-15 BC")"},
               {"time.IsoDate", R"("+5877611-06-21Z")", R"("infinity")"},
               {"time.IsoDate", R"("2026-02-30Z")", "refused"},
               {"time.MicroTime", "-90000000001", R"("-25:00:00.000001")"},
               {"time.NanoTimestamp", "-1", R"("1969-12-31T23:59:59.999999999")"},
               {"time.MicroTimestamp", "9223372036825200000", R"("infinity")"},
               {"time.MicroTimestamp", "1.5", "refused"},
               {"time.ZonedTimestamp", R"("2026-01-01T01:00:00.50+02:30")", R"("2025-12-31T22:30:00.5Z")"},
               {"time.MicroDuration", "1000000", R"("PT1S")"},
               {"time.MicroDuration", "-3600500000", R"("PT-1H-0.5S")"},
               {"time.Interval", R"("P0Y1M0DT0H0M0S")", R"("P1M")"},
               {"time.Fortnights", "1", "refused"},
               {"data.Json", R"("1,\"b\":2")", "refused"},
               {"data.VariableScaleDecimal", R"({"scale":-2,"value":"gA=="})", "-12800"},
               {"data.VariableScaleDecimal", R"({"scale":2000000000,"value":"gA=="})", "refused"}};
  for (const auto& [name, value, expected] : cases) {
    const auto type = ConnectType::of(*JsonNode::parse("{" + schema_type("string", "io.debezium." + name) + "}"));
    EXPECT_EQ(type.decode(*JsonNode::parse(value)).value_or("refused"), expected) << name;
  }
}

TEST(ConnectDecimal, KeepsEveryNumberAroundTheByteLimits) {
  for (const int limit : {0, 1 << 15, 1 << 16, -(1 << 15), -(1 << 16)})
    for (int number = limit - 300; number < limit + 300; ++number)
      EXPECT_EQ(ConnectDecimal::parse(std::to_string(number))->str(), std::to_string(number));
  EXPECT_EQ(ConnectDecimal::parse("-0.0050")->str(), "-0.0050");
}

}  // namespace
}  // namespace flexi::drivers::changes
