// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/user_store.hpp"

#include <gtest/gtest.h>

#include "stores/sqlite/store_fixture.hpp"

namespace flexi::stores::sqlite {
namespace {

struct SqliteUsers : testing::Test, StoreFixture {
  void SetUp() override { open(); }
  core::Result<core::User> add(std::string email) { return wait(users().insert({.email = std::move(email), .password_hash = "h"}, {})); }
  std::string found(std::string email) {
    auto user = wait(users().find_by_email(std::move(email), {}));
    return user ? user.value().email : std::string(core::to_string(user.error().kind));
  }
};

/// What the first format had, with accounts that differ by case alone.
constexpr const char* kFirstFormat =
    "DROP TABLE users; CREATE TABLE users(id INTEGER PRIMARY KEY AUTOINCREMENT, email TEXT NOT NULL UNIQUE, first_name TEXT NOT NULL DEFAULT '', "
    "last_name TEXT NOT NULL DEFAULT '', password TEXT NOT NULL, user_active INTEGER NOT NULL DEFAULT 0, created_at INTEGER NOT NULL, updated_at INTEGER NOT NULL);"
    "CREATE INDEX users_by_folded_email ON users(lower(email)); UPDATE schema_versions SET version = 1 WHERE component = 'users';"
    "INSERT INTO users(id, email, password, created_at, updated_at) VALUES (1, 'boss@example.com', 'a', 0, 0), (2, 'Boss@example.com', 'b', 0, 0), "
    "(3, '\u00c9mile@example.com', 'c', 0, 0), (4, '\u00e9mile@example.com', 'd', 0, 0), (5, 'ann@example.com', 'e', 0, 0);";

TEST_F(SqliteUsers, AnOlderFormatOpensWholeAndTheStartNamesWhoSharesAnEmail) {
  ASSERT_TRUE(database().write_now([](drivers::sqlite::Connection& connection) { return connection.execute(kFirstFormat); }));
  for (int start = 0; start < 2; ++start) {
    runtime::LogSink log(runtime::LogLevel::warning, runtime::LogFormat::json);
    testing::internal::CaptureStderr();
    auto opened = open_user_store(database(), log);
    const auto said = testing::internal::GetCapturedStderr();
    ASSERT_TRUE(opened) << opened.error().detail;
    EXPECT_NE(said.find("1 boss@example.com, 2 Boss@example.com, 3 "), std::string::npos) << said;
    EXPECT_EQ(said.find("ann@"), std::string::npos) << said;
  }
  EXPECT_EQ(wait(users().list({})).value().size(), 5u);
  EXPECT_EQ(found("BOSS@example.com"), "boss@example.com");
  EXPECT_EQ(found("Boss@example.com"), "Boss@example.com");
  EXPECT_EQ(found("E\u0301MILE@example.com"), "\u00c9mile@example.com");
  EXPECT_EQ(add("\u00c9MILE@example.com").error().kind, core::ErrorKind::conflict);
}

TEST_F(SqliteUsers, ADeletedUsersIdIsNotGivenAgain) {
  const auto id = add("a@b").value().id;
  ASSERT_TRUE(wait(users().remove(id, {})));
  EXPECT_GT(add("c@d").value().id, id);
}

TEST_F(SqliteUsers, TheLookUpUsesAnIndex) {
  ASSERT_TRUE(database().write_now([](drivers::sqlite::Connection& connection) -> core::Result<void> {
    auto plan = connection.use("EXPLAIN QUERY PLAN SELECT * FROM users WHERE coalesce(folded_email, lower(email)) = ?1 ORDER BY email = ?2 DESC, id LIMIT 1");
    FLEXI_TRY(auto row, plan.step());
    EXPECT_TRUE(row);
    EXPECT_NE(plan.text(3).find("users_by_email_key"), std::string::npos) << plan.text(3);
    return core::ok();
  }));
}

}  // namespace
}  // namespace flexi::stores::sqlite
