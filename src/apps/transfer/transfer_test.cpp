// SPDX-License-Identifier: Apache-2.0
#include "apps/transfer/transfer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "apps/transfer/places.hpp"
#include "core/timestamp.hpp"
#include "runtime/async/task_scope.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::apps::transfer {
namespace {

namespace fs = std::filesystem;

core::CallContext a_call() { return core::CallContext::with_timeout(std::chrono::seconds(20)); }

class Transfer : public tests::FolderTest {
 protected:
  std::unique_ptr<OpenPlaces> open(const std::string& name) {
    auto places = find_places(Settings(), {folder_ + "/" + name}, stores::kUsers | stores::kLogs, "--to");
    auto opened = OpenPlaces::open(places.value(), OpenPlaces::Missing::make);
    EXPECT_TRUE(opened) << opened.error().message;
    return std::move(opened.value());
  }
  template <class T>
  static T wait(OpenPlaces& places, core::awaitable<T> work) {
    std::optional<T> result;
    places.process().shards.run([](core::awaitable<T> inner, std::optional<T>& out) -> core::awaitable<void> {
      out.emplace(co_await std::move(inner));
    }(std::move(work), result));
    return std::move(*result);
  }
  static core::LogRecord record(int number) {
    core::LogRecord made{{number % 2 ? "odd" : "even", "entry " + std::to_string(number), number % 3 ? "" : "error"},
                         core::MessageId::parse("id-" + std::to_string(number)).value(), core::from_unix_micros(1'700'000'000'000'000 + number),
                         core::from_unix_micros(1'700'000'005'000'000)};
    made.hops = "broker@1700000000000000";
    made.via = core::Via::grpc;
    made.trace_id[0] = static_cast<std::uint8_t>(number + 1);
    return made;
  }
  static void fill(OpenPlaces& places, int logs) {
    for (auto* email : {"a@example.com", "b@example.com"}) {
      core::User user;
      user.email = email;
      user.password_hash = "$2a$12$hash";
      ASSERT_TRUE(wait(places, places.stores().users->insert(user, a_call())));
    }
    std::optional<int> stored;
    places.process().shards.run(append_all(places, logs, stored));
    ASSERT_EQ(stored, logs);
  }
  /// All at once: one commit.
  static core::awaitable<void> append_all(OpenPlaces& places, int logs, std::optional<int>& stored) {
    int done = 0;
    runtime::TaskScope scope(places.process().shards.executor(0), "fill", runtime::LogSink::none());
    for (int number = 0; number < logs; ++number) scope.spawn(append_one(*places.stores().logs, number, done));
    co_await scope.join();
    stored = done;
  }
  static core::awaitable<void> append_one(core::LogStore& logs, int number, int& done) {
    if (co_await logs.append(record(number), a_call())) ++done;
  }
  core::Result<ExportCounts> save(OpenPlaces& places, const std::string& name, const std::string& what = "all") {
    auto file = ExportWriter::open(folder_ + "/" + name, {what, "test"});
    EXPECT_TRUE(file) << file.error().message;
    auto stores = places.stores();
    if (what == "logs") stores.users = nullptr;
    if (what == "users") stores.logs = nullptr;
    told_.clear();
    return wait(places, write_export(stores, *file.value(), {}, [this](const std::string& why) { told_ = why; }));
  }
  /// As a kill between two pages leaves it.
  void cut_short(const std::string& whole, const std::string& partial) const {
    fs::copy_file(folder_ + "/" + whole, folder_ + "/" + partial);
    fs::resize_file(folder_ + "/" + partial, fs::file_size(folder_ + "/" + whole) * 2 / 3);
  }
  core::Result<Imported> load(OpenPlaces& places, const std::string& name, ImportOptions options = {}) {
    auto file = ExportReader::open(folder_ + "/" + name);
    EXPECT_TRUE(file) << file.error().message;
    return wait(places, read_export(*file.value(), places.stores(), options, {}, runtime::LogSink::none()));
  }
  /// Everything that a page tells of each entry, newest first.
  static std::vector<std::string> listed(OpenPlaces& places) {
    std::vector<std::string> all;
    core::LogQuery query;
    do {
      auto page = wait(places, places.stores().logs->list(query, a_call()));
      for (auto& one : page.value().records)
        all.push_back(one.id.str() + " " + one.name + " " + one.data + " " + core::to_rfc3339(one.created_at) + " " +
                      core::to_rfc3339(one.updated_at) + " " +
                      core::to_string(one.trace_id) + " " + one.hops + " " + std::string(core::to_string(one.via)));
      query.cursor = page.value().next;
    } while (!query.cursor.empty());
    return all;
  }

  std::string told_;  ///< by the last save()
};

TEST_F(Transfer, WhatIsMovedIsTheSameAndMovedOnce) {
  auto from = open("from"), to = open("to");
  fill(*from, 1234);
  auto saved = save(*from, "file");
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_EQ(saved.value(), (ExportCounts{2, 1234}));
  for (int turn = 0; turn < 2; ++turn) {
    auto loaded = load(*to, "file", {.batch = 100});
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded.value().added, turn == 0 ? (ExportCounts{2, 1234}) : ExportCounts{});
    EXPECT_EQ(loaded.value().there, turn == 0 ? ExportCounts{} : (ExportCounts{2, 1234}));
    EXPECT_EQ(loaded.value().conflicts, 0u);
  }
  EXPECT_EQ(listed(*to), listed(*from));
  auto users = wait(*to, to->stores().users->list(a_call())).value();
  ASSERT_EQ(users.size(), 2u);
  EXPECT_EQ(users[0].email, "a@example.com");
  EXPECT_EQ(users[0].password_hash, "$2a$12$hash");
}

TEST_F(Transfer, WhatIsAnothersHereIsNamedAndLeftOut) {
  auto from = open("from"), to = open("to");
  fill(*from, 5);
  ASSERT_TRUE(save(*from, "file"));
  core::User other;
  other.email = "b@example.com";
  other.password_hash = "$2a$12$other";
  ASSERT_TRUE(wait(*to, to->stores().users->insert(other, a_call())));  // takes the id of a@example.com, too
  auto entry = record(3);
  entry.data = "another";
  ASSERT_TRUE(wait(*to, to->stores().logs->append(entry, a_call())));
  auto loaded = load(*to, "file");
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded.value().added, (ExportCounts{0, 4}));
  EXPECT_EQ(loaded.value().conflicts, 3u);
  EXPECT_THAT(loaded.value().conflicting,
              testing::UnorderedElementsAre(testing::HasSubstr("user 1 (a@example.com)"), testing::HasSubstr("user 2 (b@example.com)"),
                                            testing::HasSubstr("log entry id-3")));
}

TEST_F(Transfer, AccountsThatShareAnEmailInTwoCasesArriveWhole) {
  auto from = open("from"), to = open("to"), other = open("other");
  core::User boss{.id = 1, .email = "boss@example.com", .password_hash = "$2a$12$one"}, second{.id = 2, .email = "Boss@example.com", .password_hash = "$2a$12$two"};
  ASSERT_TRUE(wait(*from, from->stores().users->restore(boss, {}, a_call())));
  ASSERT_TRUE(wait(*from, from->stores().users->restore(second, {1}, a_call())));
  ASSERT_TRUE(save(*from, "file", "users"));
  for (auto there : {0u, 2u}) {
    auto loaded = load(*to, "file", {.batch = 1});
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded.value().added.users, 2 - there);
    EXPECT_EQ(loaded.value().there.users, there);
    EXPECT_EQ(loaded.value().conflicts, 0u);
  }
  // Whoever has the e-mail in the destination keeps it.
  ASSERT_TRUE(wait(*other, other->stores().users->restore({.id = 7, .email = "BOSS@example.com"}, {}, a_call())));
  auto loaded = load(*other, "file");
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded.value().conflicts, 2u);
  EXPECT_EQ(wait(*other, other->stores().users->list(a_call())).value().size(), 1u);
}

TEST_F(Transfer, ADamagedFileChangesNothing) {
  auto from = open("from"), to = open("to");
  fill(*from, 50);
  ASSERT_TRUE(save(*from, "file"));
  fs::resize_file(folder_ + "/file", fs::file_size(folder_ + "/file") - 20);
  auto loaded = load(*to, "file");
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().kind, core::ErrorKind::invalid_argument);
  EXPECT_TRUE(listed(*to).empty());
}

TEST_F(Transfer, AnExportGoesOnWhereItEndedWithWhatHasComeSince) {
  auto from = open("from");
  fill(*from, 1200);
  ASSERT_TRUE(save(*from, "whole"));
  cut_short("whole", "file.partial");
  for (int number : {5000, 5001}) ASSERT_TRUE(wait(*from, from->stores().logs->append(record(number), a_call())));
  auto saved = save(*from, "file");
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_EQ(saved.value(), (ExportCounts{2, 1202}));
  EXPECT_EQ(told_, "");
  auto to = open("to");
  ASSERT_TRUE(load(*to, "file"));
  EXPECT_EQ(listed(*to), listed(*from));
}

TEST_F(Transfer, AnExportBeginsAnewWhereItCantGoOn) {
  auto from = open("from"), to = open("to");
  fill(*from, 1200);
  ASSERT_TRUE(save(*from, "whole"));

  // Accepted long ago, stored only now.
  cut_short("whole", "late.partial");
  auto late = record(5000);
  late.created_at = record(1100).created_at;
  ASSERT_TRUE(wait(*from, from->stores().logs->append(late, a_call())));
  ASSERT_TRUE(save(*from, "late"));
  EXPECT_EQ(told_, "log entries have been inserted among those already exported");
  ASSERT_TRUE(load(*to, "late"));
  auto moved = listed(*to), there = listed(*from);
  std::sort(moved.begin(), moved.end()), std::sort(there.begin(), there.end());  // two have the same time
  EXPECT_EQ(moved, there);

  cut_short("whole", "changed.partial");
  auto user = wait(*from, from->stores().users->find_by_email("a@example.com", a_call())).value();
  ASSERT_TRUE(wait(*from, from->stores().users->set_password_hash(user.id, "$2a$12$new", a_call())));
  ASSERT_TRUE(save(*from, "changed"));
  EXPECT_EQ(told_, "users have changed since");
  auto anew = open("anew");
  ASSERT_TRUE(load(*anew, "changed"));
  EXPECT_EQ(wait(*anew, anew->stores().users->find(user.id, a_call())).value().password_hash, "$2a$12$new");
}

TEST_F(Transfer, APartNeedsOnePlace) {
  const auto said = [](std::vector<std::string> names) {
    auto found = find_places(Settings(), names, stores::kUsers | stores::kLogs, "--to");
    return found ? std::string("found") : found.error().message;
  };
  EXPECT_EQ(said({}), "found");
  EXPECT_EQ(said({"/a"}), "found");
  EXPECT_EQ(said({"/a", "host=x dbname=users", "mongodb://x"}), "found");
  EXPECT_EQ(said({"/a", "postgresql://x/users"}), "found") << "the folder has the rest";
  EXPECT_EQ(said({"/a", "/b"}), "--to names two stores for users");
  EXPECT_EQ(said({"mongodb://x"}), "--to names no store for users");
  EXPECT_EQ(said({"host=x"}), "--to names no store for log entries");
  EXPECT_EQ(said({"host=x", "dbname=y", "/a"}), "--to names two stores for users");
  EXPECT_EQ(said({"mongodb"}), "mongodb is not available while MONGO_URI (FLEXI_MONGO_URI) is not set");
  auto none = find_places(Settings(), {"mongodb://x"}, stores::kUsers, "--to");
  EXPECT_EQ(none.error().message, "--to mongodb://x keeps log entries only");
}

TEST_F(Transfer, NoPlaceShowsItsPassword) {
  Settings settings;
  settings.postgres.dsn = "host=db.example.com user=me password=s3cret dbname=users";
  settings.mongo.uri = "mongodb://me:s3cret@a.example.com,b.example.com/admin?authSource=x";
  auto places = find_places(settings, {}, stores::kUsers | stores::kLogs, "--from").value();
  EXPECT_EQ(shown(places), "postgresql host=db.example.com dbname=users, mongodb://a.example.com,b.example.com/admin");
  settings.postgres.dsn = "postgresql://me:s3cr%40t@db:5433/users?sslmode=require";
  EXPECT_EQ(shown(find_places(settings, {}, stores::kUsers, "--from").value()), "postgresql://db:5433/users");
  settings.mongo.uri = "mongodb://localhost";
  EXPECT_EQ(shown(find_places(settings, {}, stores::kLogs, "--from").value()), "mongodb://localhost");
}

}  // namespace
}  // namespace flexi::apps::transfer
