// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/postgres.hpp"

#include <gtest/gtest.h>

#include "connectors/postgres/changes/position.hpp"
#include "connectors/postgres/progress.hpp"
#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {
namespace {

TableAddress address_of(const char* url) { return TableAddress::of(drivers::Endpoint::parse(url).value(), {}).value(); }

TEST(PostgresEndpoint, ReadsItsAddress) {
  const auto address = address_of("postgres://user:p%40ss@one,[::1]:5433/shop/sales.or\"ders");
  EXPECT_EQ(address.table, R"("sales"."or""ders")");
  EXPECT_EQ(address.plain, "or\"ders");
  ASSERT_EQ(address.hosts.size(), 2u);
  EXPECT_EQ(address.hosts[0].at("host") + " " + address.hosts[0].at("port") + " " + address.hosts[0].at("password"), "one 5432 p@ss");
  EXPECT_EQ(address.hosts[1].at("host") + " " + address.hosts[1].at("port") + " " + address.hosts[1].at("dbname"), "::1 5433 shop");
}

TEST(PostgresEndpoint, WantsATable) {
  for (auto* url : {"postgres://host", "postgres://host/shop", "postgres://host/shop/", "postgres://host//orders", "postgres://host/a/b/c"}) {
    EXPECT_FALSE(make_source(drivers::Endpoint::parse(url).value())) << url;
    EXPECT_FALSE(make_destination(drivers::Endpoint::parse(url).value())) << url;
  }
  EXPECT_TRUE(make_source(drivers::Endpoint::parse("postgres://host/shop/orders?sslmode=verify-full&cursor=number").value()));
  EXPECT_FALSE(make_source(drivers::Endpoint::parse("postgres://host/shop/orders?sslmode=sometimes").value()));
}

TEST(Progress, WaitsForRowsThatAreCommittedLate) {
  Progress progress;
  for (auto number : {3, 7}) progress.take(number);
  ASSERT_EQ(progress.gaps().size(), 2u);  // all before 3, and 4 to 6
  progress.note_writers({"one", "two"});
  progress.close_gaps({"two", "three"});  // "two" may still commit one
  EXPECT_EQ(progress.gaps().size(), 2u);
  progress.take(5);
  ASSERT_EQ(progress.gaps().size(), 3u);
  EXPECT_EQ(progress.gaps()[1].from, 4);
  EXPECT_EQ(progress.gaps()[1].to, 4);
  EXPECT_EQ(progress.gaps()[2].from, 6);
  progress.take(6);
  EXPECT_EQ(progress.gaps().size(), 2u);
  progress.close_gaps({"three"});
  EXPECT_TRUE(progress.gaps().empty());
  EXPECT_EQ(progress.last(), 7);
}

TEST(Progress, NoGapIsClosedBeforeSomebodyAskedWhoWrites) {
  Progress progress;
  progress.take(3);
  progress.close_gaps({});
  EXPECT_EQ(progress.gaps().size(), 1u);
}

TEST(Progress, ReadsTheOlderFormat) { EXPECT_EQ(Progress::parse("17 1 9 7 4 6").value().str(), "17 1 9 7 4 6 | 17 0 0 0 0"); }

TEST(Progress, IsTakenUp) {
  Progress progress;
  progress.table = 17, progress.sequence = 9;
  for (auto number : {3, 7}) progress.take(number);
  const auto again = Progress::parse(progress.str()).value();
  EXPECT_EQ(again.str(), progress.str());
  EXPECT_EQ(again.gaps().size(), 2u);
  EXPECT_FALSE(Progress::parse(""));
}

}  // namespace
}  // namespace flexi::connectors::postgres

TEST(ChangePosition, KeepsItsSecondStoredFormat) {
  const std::string stored = R"({"slot":"s","first_lsn":1,"count":2,"lsn":3,"commit_lsn":0,"ordinal":0,"tables":["0 t"],"snapshot_lsns":["9 t"],)"
                             R"("keys":["18446744073709551615 t"],"publication":"p","last_commit":2,"last_commit_micros":7,"has_diverged":true})";
  EXPECT_EQ(flexi::connectors::postgres::ChangePosition::parse(stored).value().str(), stored);
}

TEST(ChangePosition, KeepsItsStoredFormat) {
  const std::string stored = R"({"slot":"s","first_lsn":1,"count":2,"lsn":3,"commit_lsn":4,"ordinal":5,"tables":["7 \"public\".\"a b\""],)"
                             R"("partial_snapshot":"8 \"id\"","last_key":["9"]})";
  const auto position = flexi::connectors::postgres::ChangePosition::parse(stored);
  ASSERT_TRUE(position);
  EXPECT_EQ(position->tables.at(R"("public"."a b")"), 7U);
  EXPECT_EQ(position->ordinal, 5U);
  EXPECT_EQ(position->str(), stored);
}
