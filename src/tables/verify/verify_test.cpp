// SPDX-License-Identifier: Apache-2.0
#include "tables/verify/verify.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "tables/verify/sorter.hpp"

namespace flexi::tables {
namespace {

using namespace std::chrono_literals;
using Outcome = Verdict::Outcome;
using Rows = std::vector<std::string>;

/// One table, whose rows depend on how often it has been read.
struct ScriptedDatabase final : Database {
  explicit ScriptedDatabase(std::function<Rows(int)> script) : rows_at(std::move(script)) {}

  core::Result<std::string> identity() override { return std::to_string(reinterpret_cast<std::uintptr_t>(this)); }
  bool names_table() const override { return false; }
  core::Result<std::vector<Schema>> tables() override { return std::vector{table}; }
  core::Result<std::optional<Schema>> mirror_of(const Schema&) override { return std::optional(table); }
  core::Result<std::string> write_marker() override { return std::to_string(std::min(reads, written_until)); }
  core::Result<void> read(const Schema&, std::span<const std::string>, const RowHandler& handle) override {
    std::ranges::for_each(rows_at(reads++), handle);
    return core::ok();
  }

  std::function<Rows(int)> rows_at;
  Schema table{.engine = "postgresql",
               .table = "t",
               .columns = {{.name = "id", .type = Type::integer}, {.name = "v"}},
               .key = {"id"}};
  int reads = 0, written_until = 0;
};

std::string row(int id, int value) { return "{\"id\":" + std::to_string(id) + ",\"v\":" + std::to_string(value) + "}"; }

Verdict compare(Database& source, Database& mirror, std::chrono::milliseconds wait = 60s) {
  return verify(source, mirror, {"*", ""}, {.wait = wait, .quiet_period = 40ms, .busy_period = 40ms}).value();
}

TEST(Sorter, SortsAcrossFilesAndMerges) {
  std::mt19937 random(1);
  Sorter sorter(200);
  Rows records;
  for (int i = 0; i < 20'000; ++i) {
    records.push_back(std::to_string(random() % 5000) +
                      std::string(i % 9000 == 0 ? 70'000 : random() % 30, static_cast<char>(random())));
    ASSERT_TRUE(sorter.add(records.back()));
  }
  ASSERT_TRUE(sorter.sort());
  std::ranges::sort(records);
  for (const auto& record : records) ASSERT_EQ(sorter.next().value(), record);
  EXPECT_EQ(sorter.next().value(), "");
}

TEST(Verify, ValuesAreEqualAcrossEnginesOnlyIfNothingIsLost) {
  struct Case {
    Type type;
    std::string engine, value, same, other;
  };
  const Case cases[] = {
      {Type::decimal, "postgresql", "1.0", "1.0", "1.00"},
      {Type::json, "postgresql", "null", "null", ""},
      {Type::json, "postgresql", "1", "1", R"("1")"},
      {Type::text, "sqlite", R"("")", R"("")", ""},
      {Type::text, "sqlite", R"("007")", R"("007")", "7"},
      {Type::boolean, "sqlite", "true", "1", "2"},
      {Type::decimal, "sqlite", "-19.90", R"("-1.99e1")", "19.9"},
      {Type::real, "sqlite", R"("Infinity")", "9e999", "1e308"},
      {Type::real, "sqlite", "0.1", "0.10000000000000001", "0.10000000000000002"},
      {Type::json, "sqlite", R"({"a": [1, "],"], "b": 2})", R"("{\"b\":2.0,\"a\":[1,\"],\"]}")",
       R"("{\"b\":2,\"a\":[\"],\",1]}")"},
      {Type::timestamptz, "sqlite", R"("9999-04-03T00:00:00.5Z")", R"("9999-04-02 18:30:00.500-05:30")",
       R"("9998-04-03T00:00:00.5Z")"},
      {Type::timestamptz, "mongodb", R"("1969-12-31T23:59:59.001Z")", R"({"$date":{"$numberLong":"-999"}})",
       R"("1969-12-31T23:59:59.001001Z")"},
      {Type::integer, "mongodb", "9007199254740993", R"({"$numberLong":"9007199254740993"})", "9007199254740992"},
      {Type::json, "mongodb", "[1.50]", R"([{"$numberDecimal":"1.5"}])", R"(["1.5"])"},
      {Type::bytes, "mongodb", R"("\\x00ff")", R"({"$binary":{"base64":"AP8=","subType":"00"}})", R"("\\x00")"},
      {Type::text, "mongodb", "", "null", R"("null")"},
  };
  const auto holding = [](const std::string& value) {
    return [value](int) { return Rows{value.empty() ? R"({"id":1})" : R"({"id":1,"v":)" + value + "}"}; };
  };
  for (const auto& each : cases)
    for (const auto* stored : {&each.same, &each.other}) {
      ScriptedDatabase source(holding(each.value)), mirror(holding(*stored));
      source.table.columns[1].type = each.type;
      mirror.table.engine = each.engine;
      if (each.engine == source.table.engine) mirror.table.columns[1].type = each.type;
      EXPECT_EQ(compare(source, mirror, 0s).outcome, stored == &each.same ? Outcome::equal : Outcome::different)
          << each.value << " and " << *stored;
    }
}

TEST(Verify, AColumnOfAnotherTypeIsComparedAsTheMirrorConvertsIt) {
  struct Case {
    Type from, to;
    std::string value, same, other;
  };
  const Case cases[] = {
      {Type::integer, Type::boolean, "1", "true", "false"},
      {Type::boolean, Type::integer, "true", "1", "3"},
      {Type::boolean, Type::decimal, "true", "1.00", "1.01"},
      {Type::text, Type::date, R"("13.04.2026")", R"("2026-04-13")", R"("2026-04-14")"},
      {Type::text, Type::integer, R"("007")", "7", "70"},
      {Type::text, Type::real, R"("1.50")", "1.5", "1.51"},
      {Type::text, Type::bytes, R"("ab")", R"("\\x6162")", R"("\\xab")"},
      {Type::integer, Type::decimal, "5", "5.00", "5.01"},
      {Type::integer, Type::text, "5", R"("5")", R"("6")"},
      {Type::text, Type::timestamptz, R"("2026-04-03 10:00:00")", R"("2026-04-03T10:00:00Z")",
       R"("2026-04-03T11:00:00Z")"},
  };
  for (const auto* engine : {"postgresql", "mysql"})
    for (const auto& each : cases)
      for (const auto& stored : {each.same, each.other}) {
        ScriptedDatabase source([&](int) { return Rows{R"({"id":1,"v":)" + each.value + "}"}; });
        ScriptedDatabase mirror([&](int) { return Rows{R"({"id":1,"v":)" + stored + "}"}; });
        source.table.engine = engine;
        source.table.columns[1].type = each.from;
        mirror.table.columns[1].type = each.to;
        EXPECT_EQ(compare(source, mirror, 0s).outcome, stored == each.same ? Outcome::equal : Outcome::different)
            << each.value << " and " << stored;
      }
}

TEST(Verify, EqualTablesAreReadOnceInAnyOrder) {
  ScriptedDatabase source([](int) { return Rows{row(1, 1), row(2, 2)}; });
  ScriptedDatabase mirror([](int) { return Rows{row(2, 2), row(1, 1)}; });
  EXPECT_EQ(compare(source, mirror).outcome, Outcome::equal);
  EXPECT_EQ(source.reads + mirror.reads, 2);
}

TEST(Verify, ADamagedRowIsFoundThoughItChangesBetweenTheReads) {
  ScriptedDatabase source([](int now) { return Rows{row(1, now)}; });
  ScriptedDatabase mirror([](int now) { return Rows{row(1, 100 + now)}; });
  EXPECT_EQ(compare(source, mirror, 0s).tables[0].different, 1U);
}

TEST(Verify, ARowThatIsNeverEqualIsLagAndHidesNoDamage) {
  constexpr int kLag = 60;
  ScriptedDatabase source([](int now) { return Rows{row(1, now), row(2, 1), row(3, 1)}; });
  ScriptedDatabase mirror([](int now) { return Rows{row(1, now - kLag), row(2, now >= kLag), row(3, 0)}; });
  const auto verdict = compare(source, mirror);
  EXPECT_EQ(verdict.outcome, Outcome::different);
  EXPECT_EQ(verdict.tables[0].lagged, 2U);
  ASSERT_EQ(verdict.tables[0].examples.size(), 1U);
  EXPECT_EQ(verdict.tables[0].examples[0].key, R"({"id":3})");
}

TEST(Verify, AGrowingTableWithoutAKeyIsLag) {
  const auto history = [](int count) {
    Rows rows;
    for (int i = 0; i < count; ++i) rows.insert(rows.end(), {row(i, 0), row(0, 7)});
    return rows;
  };
  ScriptedDatabase source([&](int now) { return history(now + 30); }), mirror(history);
  source.table.key.clear();
  EXPECT_EQ(compare(source, mirror).outcome, Outcome::equal);
}

TEST(Verify, AMirrorThatDoesNotFollowIsNeitherEqualNorDamaged) {
  ScriptedDatabase source([](int now) { return Rows{row(1, now)}; }), mirror([](int) { return Rows{row(1, -1)}; });
  EXPECT_EQ(compare(source, mirror, 100ms).outcome, Outcome::lagging);
}

TEST(VerifyTiming, WaitsWhileTheMirrorWorksOffABacklog) {
  ScriptedDatabase source([](int) { return Rows{row(1, 1)}; }), mirror([](int now) { return Rows{row(1, now >= 30)}; });
  mirror.written_until = 30;
  EXPECT_EQ(compare(source, mirror).outcome, Outcome::equal);
}

}  // namespace
}  // namespace flexi::tables
