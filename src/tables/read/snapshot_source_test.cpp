// SPDX-License-Identifier: Apache-2.0
#include "tables/read/snapshot_source.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <thread>

#include "core/error_codes.hpp"
#include "core/source.hpp"
#include "runtime/async/silence_limit.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::tables {
namespace {

struct FakeServer {
  std::atomic<int> snapshots = 0, sessions = 0, first_usable = 1;
  int max_sessions = 100;
  std::function<core::Result<void>(std::size_t table, int snapshot)> on_describe = [](auto, auto) {
    return core::Result<void>(core::ok());
  };
};

/// It describes each table with the number of its snapshot.
class FakeSession final : public SnapshotSession {
 public:
  FakeSession(FakeServer& server, int snapshot) : server_(server), snapshot_(snapshot) { ++server.sessions; }
  ~FakeSession() override { --server_.sessions; }

  Join share() const override {
    return [&server = server_, snapshot = snapshot_]() -> core::Result<std::unique_ptr<SnapshotSession>> {
      std::unique_ptr<SnapshotSession> session = std::make_unique<FakeSession>(server, snapshot);
      if (server.sessions > server.max_sessions) return core::unavailable("too many connections");
      return session;
    };
  }
  bool is_usable() override { return snapshot_ >= server_.first_usable; }
  core::Result<Schema> describe(std::size_t table) override {
    FLEXI_TRY(server_.on_describe(table, snapshot_));
    return Schema{.table = std::to_string(snapshot_)};
  }
  core::Result<void> scan(std::size_t, core::Intake&) override { return core::ok(); }

 private:
  FakeServer& server_;
  const int snapshot_;
};

class Snapshots : public testing::Test {
 protected:
  /// @return the number of the snapshot, or the error's code
  std::string read(std::size_t table) {
    const auto described = source->open({&table, 1}, core::Diagnostics(log)).value().front()->describe();
    return described ? described.value().table : std::string(described.error().code);
  }

  std::string notes() const {
    std::string codes;
    for (const auto& note : log->latest()) codes += note.code;
    return codes;
  }

  FakeServer server;
  const std::shared_ptr<runtime::DiagnosticLog> log = std::make_shared<runtime::DiagnosticLog>();
  const std::unique_ptr<TableSource> source = make_snapshot_source(
      [this](const SnapshotRequest&) -> core::Result<BegunSnapshot> {
        return BegunSnapshot{.session = std::make_unique<FakeSession>(server, ++server.snapshots)};
      },
      {.sessions = 3}, {"a", "b", "c", "d"});
};

TEST_F(Snapshots, OneSessionServesOneTableAfterAnother) {
  EXPECT_EQ(read(0) + read(1) + read(2) + notes(), "111");
  EXPECT_EQ(server.sessions, 1);
  source->end();
  EXPECT_EQ(server.sessions, 0);
}

TEST_F(Snapshots, BusySessionsAreJoinedByOthers) {
  std::latch all_busy(3);
  server.on_describe = [&](auto, auto) -> core::Result<void> {
    all_busy.arrive_and_wait();
    return core::ok();
  };
  std::vector<std::jthread> readers;
  for (std::size_t table = 0; table < 3; ++table) readers.emplace_back([this, table] { EXPECT_EQ(read(table), "1"); });
  readers.clear();
  EXPECT_EQ(server.sessions, 3);
}

TEST_F(Snapshots, ARefusedSessionMakesTheTablesTakeTurns) {
  server.max_sessions = 1;
  server.on_describe = [this](auto, auto) -> core::Result<void> {
    while (notes().empty()) std::this_thread::yield();
    return core::ok();
  };
  std::vector<std::jthread> readers;
  for (std::size_t table = 0; table < 2; ++table) readers.emplace_back([this, table] { EXPECT_EQ(read(table), "1"); });
  readers.clear();
  EXPECT_EQ(notes(), "snapshot-fewer-jobs");
}

TEST_F(Snapshots, OnlyAMigratedTableGetsALaterOne) {
  server.on_describe = [](std::size_t table, int snapshot) -> core::Result<void> {
    if (table == 1 && snapshot == 1) return core::with_code(kSnapshotOutdated, core::unavailable("altered"));
    return core::ok();
  };
  EXPECT_EQ(read(0), "1");
  EXPECT_EQ(read(1), kSnapshotOutdated);
  EXPECT_EQ(read(1), "2");
  EXPECT_EQ(read(2), "1");
  EXPECT_EQ(notes(), "snapshot-renewed");
  source->renew(3);
  EXPECT_EQ(read(3), "3");
}

TEST_F(Snapshots, ALostOneIsReplaced) {
  EXPECT_EQ(read(0), "1");
  server.first_usable = 2;
  EXPECT_EQ(read(1), "2");
  EXPECT_EQ(read(2), "2");
  EXPECT_EQ(notes(), "snapshot-renewed");
}

/// @return 0 if it is still waiting after a day
int seconds_until_expiry(runtime::ServerActivity activity, std::chrono::seconds timeout) {
  const auto start = runtime::SilenceLimit::Clock::now();
  runtime::SilenceLimit limit(timeout, [activity] { return activity; }, start);
  for (int second = 1; second < 86'400; ++second)
    if (limit.has_expired(start + std::chrono::seconds(second))) return second;
  return 0;
}

TEST(SilenceLimit, OnlyAStatementThatIsRunningHasNone) {
  using runtime::ServerActivity;
  EXPECT_EQ(seconds_until_expiry(ServerActivity::working, std::chrono::seconds(3)), 0);
  EXPECT_EQ(seconds_until_expiry(ServerActivity::absent, std::chrono::hours(1)), 60);
  EXPECT_EQ(seconds_until_expiry(ServerActivity::unknown, std::chrono::seconds(3)), 630);
  EXPECT_EQ(seconds_until_expiry(ServerActivity::unknown, std::chrono::hours(1)), 3'630);
}

}  // namespace
}  // namespace flexi::tables
