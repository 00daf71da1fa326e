// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/mask_coverage.hpp"

#include <gtest/gtest.h>

#include <sstream>

#include "apps/flows/mirrors/table_rules.hpp"
#include "apps/flows/mirrors/taken_columns.hpp"

namespace flexi::apps {
namespace {

/// @param columns separated by spaces; one that begins with = is generated
rows::Schema table_of(const std::string& name, const std::string& columns) {
  rows::Schema table{.table = name};
  std::istringstream words(columns);
  for (std::string word; words >> word;) {
    const bool is_generated = word.starts_with('=');
    table.columns.push_back({.name = word.substr(is_generated ? 1 : 0), .generated = is_generated ? "AS (1)" : ""});
  }
  return table;
}

MaskCoverage masking_email() { return {.uses = {{"users", {.named = {"email"}, .masked = {"email"}}}}}; }

/// The message; empty: they pass.
std::string column_problem(const MaskCoverage& coverage, const std::string& former, const std::string& now) {
  const auto checked = coverage.check_columns(table_of("users", now), table_of("users", former));
  return checked ? "" : checked.error().message;
}

bool accepts_table(const std::string& columns, const TablesByName& copied) {
  const TablesByName current{{"users", table_of("users", "id email =upper country")}};
  return masking_email().check_table(table_of("other", columns), current, copied).has_value();
}

TEST(MaskCoverage, ANewTableWithTheColumnsOfAMaskedOneIsRefused) {
  const TablesByName copied{{"users", table_of("users", "id email land")}};
  for (const auto* columns : {"id email country", "id email upper country", "COUNTRY Email id", "id email land"})
    EXPECT_FALSE(accepts_table(columns, copied)) << columns;
  for (const auto* columns : {"id email", "id name country", "id email country total", ""})
    EXPECT_TRUE(accepts_table(columns, copied)) << columns;
}

TEST(MaskCoverage, ATableThatWasCopiedPassesUnlessAnotherHasTakenItsName) {
  for (const auto* former : {"id email country", "id email", ""})
    EXPECT_TRUE(accepts_table("id email country", {{"other", table_of("other", former)}})) << former;
  EXPECT_FALSE(accepts_table("id email country", {{"other", table_of("other", "id total")}}));
}

TEST(MaskCoverage, AColumnInThePlaceOfAMaskedOneIsRefused) {
  for (const auto* now : {"id name old country email", "id name old email country", "id old country email",
                          "id full old email country", "id name country email", "id email name country"})
    EXPECT_NE(column_problem(masking_email(), "id name email country", now), "") << now;
  EXPECT_NE(column_problem(masking_email(), "email", "old email").find("users.old=$.old"), std::string::npos);
}

TEST(MaskCoverage, OtherMigrationsPass) {
  for (const auto* now : {"id name email country zip", "id name email country zip phone", "id full email country zip",
                          "id email country zip", "nick id name email country zip", "id name email land zip",
                          "id name country zip email", "email", "id name =shown email country zip"})
    EXPECT_EQ(column_problem(masking_email(), "id name email country zip", now), "") << now;
}

TEST(MaskCoverage, StepsMustNameTheNewColumn) {
  MaskCoverage coverage{.masked = {"email"}, .named = {"email", "mail"}};
  EXPECT_NE(column_problem(coverage, "id email", "id mail").find(R"(renamed to "mail")"), std::string::npos);
  EXPECT_EQ(column_problem(coverage, "id email", "id"), "");
  coverage.masked.insert("mail");
  EXPECT_EQ(column_problem(coverage, "id email", "id mail"), "");
}

TEST(MaskCoverage, TableLinesKeepTheirStoredFormat) {
  const std::string stored = R"({"table":"hr.users","columns":[{"name":"email","type":"other"}]})"
                             "\n";
  const auto parsed = parse_table_lines(stored).value();
  EXPECT_EQ(parsed.at("hr.users"), table_of("hr.users", "email"));
  EXPECT_EQ(format_table_lines(parsed), stored);
}

TEST(MaskCoverage, TheTakenLineKeepsItsStoredFormat) {
  const std::string stored =
      R"({"table":"*taken*","objects":[["taken","admins","id,a%2Cb"],["ancestors","admins","hr.users"]]})"
      "\n";
  const auto parsed = parse_taken_line(stored).value();
  EXPECT_EQ(parsed.at("admins").columns, table_of("admins", "id a,b").columns);
  EXPECT_EQ(ancestors_of(parsed.at("admins")), std::vector<std::string>{"hr.users"});
  EXPECT_EQ(format_taken_line(parsed), stored);
  // As 0.6.0 reads and writes it.
  EXPECT_EQ(format_table_lines(parse_table_lines(stored).value()), stored);
}

TEST(MaskRules, AColumnHasItsMostExactAndNearestMask) {
  const std::vector<std::string> masks{"*.email=1",        "users.email=2", "*.*token*=coalesce($.\"*token*\", 3)",
                                       "admins.*=$.\"*\"", "users.pin=4",   "admins.pin=$.pin"};
  const MaskRules rules(TableRules::parse(masks, {}).value().steps());
  auto admins = table_of("admins", "id email apiToken pin");
  admins.objects.push_back({.kind = kAncestorKind, .name = "users", .definition = {}});
  EXPECT_EQ(rules.hiding_masks(admins), (Masks{{"apiToken", R"(coalesce($.after."apiToken", 3))"}, {"email", "2"}}));
  EXPECT_EQ(rules.literal_masks(admins), (Masks{{"email", "1"}}));
}

TEST(StepNames, AStepRequiresWhatItHidesUnlessAnEarlierOneMayAddIt) {
  const std::vector<std::string> steps{"set $.a = sha256($.a), $.b = coalesce($.b, 0), $.c = fake_email()",
                                       "remove $.b, $.d.e", "parse json from $.f", "remove $.g"};
  const auto names = StepNames::of(steps, RowPlace::root);
  EXPECT_EQ(names.required, (std::vector<std::string>{"a", "c", "d"}));
  EXPECT_TRUE(names.edits.contains({"d", "e"}) && !names.edits.contains({"d", ""}));
}

}  // namespace
}  // namespace flexi::apps
