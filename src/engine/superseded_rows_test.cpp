// SPDX-License-Identifier: Apache-2.0
#include "engine/superseded_rows.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

namespace flexi::engine {
namespace {

class SupersededRows : public testing::Test {
 protected:
  void add(const std::string& path, const std::string& json) { spool.add({.value = json, .location = {path, ++line}}); }

  /// @return the remaining rows, or the error
  std::multiset<std::string> remaining(const Precedence& precedence) {
    spool.flush().value();
    const auto removed = remove_superseded_rows(spool, precedence);
    if (!removed) return {removed.error().message};
    std::multiset<std::string> texts;
    spool
        .for_each_row([&texts](const rows::Row& row) -> core::Result<void> {
          texts.emplace(row.value);
          return core::ok();
        })
        .value();
    EXPECT_EQ(std::ssize(texts) + removed.value(), line);
    return texts;
  }

  const Precedence by_version{.key = {"id"}, .version_field = "at", .later_wins = true};
  rows::SpoolFile file;
  rows::RowSpool spool{file};
  std::uint32_t line = 0;
};

TEST_F(SupersededRows, TheNewestRowWinsAndAtATieTheLaterFile) {
  std::mt19937 random(1);
  std::map<int, std::pair<unsigned long, std::string>> newest;
  for (int number = 0; number < 20; ++number)
    for (int id = 0; id < 200; ++id) {
      const auto version = random() % 12;
      const auto json = R"({"id":)" + std::to_string(id) + R"(,"at":)" + std::to_string(version) + R"(,"v":)" +
                        std::to_string(number) + "}";
      for (auto copies = random() % 3; copies > 0; --copies) {
        add("f" + std::to_string(number), json);
        if (version >= newest[id].first) newest[id] = {version, json};
      }
    }
  std::multiset<std::string> expected;
  for (const auto& entry : newest) expected.insert(entry.second.second);
  EXPECT_EQ(remaining(by_version), expected);
}

TEST_F(SupersededRows, TimesAreComparedAsMomentsAndNullIsTheOldest) {
  const std::string newest = R"({"id":1,"at":"2026-03-01T09:30:00.5Z"})";
  add("a", newest);
  add("b", R"({"id":1,"at":"2026-03-01T11:00:00+0200"})");
  add("c", R"({"id":1,"at":"2026-03-01 09:30:00Z"})");
  add("d", R"({"id":1,"at":null})");
  EXPECT_EQ(remaining(by_version), std::multiset{newest});
}

TEST_F(SupersededRows, RowsOfOneFileMayNotDifferEvenIfAnotherFileWins) {
  add("a", R"({"id":1,"at":9})");
  add("b", R"({"id":1,"at":1})");
  add("b", R"({"id":1,"at":2})");
  EXPECT_NE(remaining(by_version).begin()->find("(id) = (1) in b:2 and b:3"), std::string::npos);
}

TEST_F(SupersededRows, WordsAreNoVersions) {
  add("a", R"({"id":1,"at":"May"})");
  add("b", R"({"id":1,"at":"June"})");
  EXPECT_NE(remaining(by_version).begin()->find("a:1 and b:2"), std::string::npos);
}

}  // namespace
}  // namespace flexi::engine
