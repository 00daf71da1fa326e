// SPDX-License-Identifier: Apache-2.0
#include "connectors/source_runner.hpp"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <functional>
#include <latch>
#include <map>

#include "core/timestamp.hpp"

namespace flexi::connectors {
namespace {

using core::Result;
using namespace std::chrono_literals;

struct Queue final : core::Handler {
  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext) override {
    std::lock_guard lock(mutex);
    if (refusals > 0) {
      --refusals;
      co_return core::overloaded("the queue is full");
    }
    taken.emplace_back(request.id.str(), request.payload.get<core::Json>().text);
    accepted_at.push_back(request.accepted_at);
    co_return core::Reply{.message = "queued"};
  }
  std::mutex mutex;
  int refusals = 0;
  std::vector<std::pair<std::string, std::string>> taken;
  std::vector<core::Timestamp> accepted_at;
};

struct Positions final : core::Positions {
  core::awaitable<Result<std::string>> load(std::string source, core::CallContext) override { co_return all[source]; }
  core::awaitable<Result<void>> save(std::string source, std::string position, core::CallContext) override {
    if (full) co_return core::unavailable("the disk is full");
    all[source] = std::move(position);
    co_return core::ok();
  }
  std::map<std::string, std::string> all;
  bool full = false;
  std::string& kept() { return all["count numbers:"]; }
};

/// A destination that takes all but some, and what the queue says of it.
struct ShortWay final : DirectDelivery {
  struct State {
    std::vector<std::string> delivered, noted;
    std::string refused;  ///< the payload that the destination does not take
    std::vector<std::int64_t> waiting;  ///< what the next looks find
    int notes = 0, failing_note = 0;
    int first_unnoted = 0;
    std::function<void()> on_failure = [] {}, on_delivery = [] {};
  };
  explicit ShortWay(State& shared) : state(shared) {}
  core::awaitable<Result<Look>> look(std::vector<core::MessageId> ids) override {
    Look look{.known = std::vector<bool>(ids.size())};
    if (!state.waiting.empty()) {
      look.waiting = state.waiting.back();
      state.waiting.pop_back();
    }
    co_return look;
  }
  core::awaitable<Result<core::Reply>> deliver(core::Request request, core::CallContext) override {
    auto& text = request.payload.get<core::Json>().text;
    if (text == state.refused) co_return core::invalid_argument("not this one");
    state.delivered.push_back(text);
    state.on_delivery();
    co_return core::Reply{.message = "delivered"};
  }
  core::awaitable<Result<void>> note(std::vector<Delivered> messages, std::string hops) override {
    EXPECT_TRUE(hops.starts_with("from:numbers:@")) << hops;
    if (++state.notes == state.failing_note) {
      state.first_unnoted = std::stoi(messages.front().payload.text);
      state.on_failure();
      co_return core::unavailable("the disk is full");
    }
    for (auto& message : messages) state.noted.push_back(message.payload.text);
    co_return core::ok();
  }
  State& state;
};

/// Gives the numbers up to `last`, from its position on.
struct Numbers final : Source {
  explicit Numbers(int up_to) : last(up_to) {}
  Result<void> run(Intake& intake) override {
    const auto from = intake.position().empty() ? 0 : std::stoi(intake.position());
    for (int i = from + 1; i <= last; ++i) {
      if (!intake.give({.content = {.bytes = std::to_string(i)}, .place = std::to_string(i), .position = std::to_string(i)})) return core::ok();
    }
    if (intake.settle(10s)) EXPECT_EQ(intake.taken(), static_cast<std::uint64_t>(last - from));
    return core::ok();
  }
  int last;
};

/// Gives the numbers up to `last` while the shard is busy, so that they come as one batch.
struct AtOnce final : Source {
  AtOnce(int up_to, boost::asio::any_io_executor on) : last(up_to), shard(std::move(on)) {}
  Result<void> run(Intake& intake) override {
    std::latch busy(1), given(1);
    boost::asio::post(shard, [&] {
      busy.count_down();
      given.wait();
    });
    busy.wait();
    for (int i = 1; i <= last; ++i)
      EXPECT_TRUE(intake.give({.content = {.bytes = std::to_string(i)}, .place = std::to_string(i), .position = std::to_string(i)}));
    given.count_down();
    EXPECT_TRUE(intake.settle(10s));
    return core::ok();
  }
  const int last;
  const boost::asio::any_io_executor shard;
};

core::awaitable<void> expect_ok(core::awaitable<Result<void>> work) {
  const auto result = co_await std::move(work);
  EXPECT_TRUE(result);
}

struct SourceRunnerTest : testing::Test {
  std::unique_ptr<SourceRunner> start(std::unique_ptr<Source> source) {
    SourceRunner::Parts parts{.name = "numbers:", .action = "count", .source = std::move(source), .queue = queue, .positions = positions};
    if (has_short_way) parts.direct = [this] { return std::make_unique<ShortWay>(short_way); };
    auto runner = std::make_unique<SourceRunner>(std::move(parts), Process{metrics, readiness, runtime::LogSink::none(), shards}, 0);
    runner->start();
    return runner;
  }
  static void wait_for(SourceRunner& runner) {
    while (!runner.status().ended) std::this_thread::sleep_for(1ms);
  }
  void run_to_end(std::unique_ptr<Source> source) {
    auto runner = start(std::move(source));
    wait_for(*runner);
    shards.run(runner->stop({}));
  }
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  runtime::Shards shards{2};
  Queue queue;
  Positions positions;
  bool has_short_way = false;
  ShortWay::State short_way;
};

TEST_F(SourceRunnerTest, PutsAllIntoTheQueueInOrderAndRemembersWhere) {
  auto runner = start(std::make_unique<Numbers>(5000));
  wait_for(*runner);
  EXPECT_EQ(runner->status().taken, 5000u);
  shards.run(runner->stop({}));
  ASSERT_EQ(queue.taken.size(), 5000u);
  for (std::size_t i = 0; i < queue.taken.size(); ++i) ASSERT_EQ(queue.taken[i].second, std::to_string(i + 1));
  EXPECT_EQ(positions.kept(), "5000");
  runner = start(std::make_unique<Numbers>(5002));
  wait_for(*runner);
  shards.run(runner->stop({}));
  EXPECT_EQ(queue.taken.size(), 5002u);
}

TEST_F(SourceRunnerTest, WaitsForAQueueThatRefuses) {
  queue.refusals = 3;
  auto runner = start(std::make_unique<Numbers>(10));
  wait_for(*runner);
  shards.run(runner->stop({}));
  EXPECT_EQ(queue.taken.size(), 10u);
}

TEST_F(SourceRunnerTest, TheSamePlaceHasTheSameId) {
  for (int i = 0; i < 2; ++i) {
    positions.kept().clear();
    auto runner = start(std::make_unique<Numbers>(2));
    wait_for(*runner);
    shards.run(runner->stop({}));
  }
  ASSERT_EQ(queue.taken.size(), 4u);
  EXPECT_EQ(queue.taken[0], queue.taken[2]);
  EXPECT_NE(queue.taken[0].first, queue.taken[1].first);
}

TEST_F(SourceRunnerTest, StopsWhileTheQueueTakesNothing) {
  queue.refusals = 1 << 30;
  auto runner = start(std::make_unique<Numbers>(100'000));
  shards.run(runner->stop({.grace = 50ms}));
  EXPECT_TRUE(queue.taken.empty());
  EXPECT_EQ(positions.kept(), "");
}

TEST_F(SourceRunnerTest, ManyGoToTheirDestinationAndWhatItRefusesIntoTheQueue) {
  has_short_way = true;
  short_way.refused = "400";
  auto runner = start(std::make_unique<AtOnce>(1000, shards.executor(0)));
  wait_for(*runner);
  shards.run(runner->stop({}));
  EXPECT_EQ(runner->status().taken, 1000u);
  EXPECT_EQ(positions.kept(), "1000");
  EXPECT_EQ(short_way.delivered.size(), 999u);
  EXPECT_EQ(short_way.delivered, short_way.noted);
  ASSERT_EQ(queue.taken.size(), 1u);
  EXPECT_EQ(queue.taken.front().second, "400");
  EXPECT_EQ(positions.all["count numbers: directly"], "") << "nothing is left in doubt";
}

TEST_F(SourceRunnerTest, WhatWasOnItsWayAtACrashIsQueuedWithItsFirstTime) {
  has_short_way = true;
  std::map<std::string, std::string> disk;
  core::Timestamp crash;
  short_way.on_delivery = [&] {
    if (short_way.delivered.size() == 1) disk = positions.all, crash = std::chrono::system_clock::now();
  };
  run_to_end(std::make_unique<AtOnce>(100, shards.executor(0)));
  positions.all = disk;
  run_to_end(std::make_unique<Numbers>(0));  // a run in which they don't come
  run_to_end(std::make_unique<AtOnce>(101, shards.executor(0)));
  EXPECT_EQ(short_way.delivered.size(), 100u) << "by the first run alone";
  ASSERT_EQ(queue.accepted_at.size(), 101u);
  for (std::size_t i = 0; i < 100; ++i) ASSERT_LE(queue.accepted_at[i], crash);
  EXPECT_GT(queue.accepted_at[100], crash) << "a new one has its own";
}

TEST_F(SourceRunnerTest, NothingGoesDirectlyUnlessThatIsWrittenFirst) {
  has_short_way = true;
  positions.full = true;
  run_to_end(std::make_unique<AtOnce>(100, shards.executor(0)));
  EXPECT_TRUE(short_way.delivered.empty());
  EXPECT_EQ(queue.taken.size(), 100u);
}

TEST_F(SourceRunnerTest, DoubtsOfTheLastCrashesAreKept) {
  const auto id = [](std::size_t crash) { return core::MessageId::parse("id-" + std::to_string(crash)).value(); };
  const auto at = core::from_unix_micros(17);
  for (std::size_t crash = 0; crash <= IntentLog::kBatchesKept; ++crash) {
    IntentLog log(positions, "source");
    shards.run(expect_ok(log.load()));
    shards.run(expect_ok(log.open({id(crash)}, at)));
  }
  IntentLog log(positions, "source");
  shards.run(expect_ok(log.load()));
  EXPECT_FALSE(log.in_doubt_since(id(0)));
  EXPECT_EQ(log.in_doubt_since(id(1)), at);
  EXPECT_EQ(log.in_doubt_since(id(IntentLog::kBatchesKept)), at);
}

TEST_F(SourceRunnerTest, ReadsIntentsAsTheyAreStored) {
  positions.all = {{"source in doubt", "17 a b\n"}, {"source directly", "18 c\n19 a d\n"}};
  IntentLog log(positions, "source");
  shards.run(expect_ok(log.load()));
  for (auto [id, micros] : {std::pair{"a", 17}, {"b", 17}, {"c", 18}, {"d", 19}})
    EXPECT_EQ(log.in_doubt_since(core::MessageId::parse(id).value()), core::from_unix_micros(micros)) << id;
}

TEST_F(SourceRunnerTest, NothingIsTakenBeforeWhatCameFirst) {
  has_short_way = true;
  short_way.failing_note = 2;
  std::latch failed(1);
  short_way.on_failure = [&] {
    std::lock_guard lock(queue.mutex);
    queue.refusals = 1 << 30;
    failed.count_down();
  };
  auto runner = start(std::make_unique<Numbers>(100'000));
  failed.wait();
  shards.run(runner->stop({.grace = 50ms}));  // the next are delivered meanwhile
  EXPECT_EQ(std::stoi(positions.kept()), short_way.first_unnoted - 1);
}

TEST_F(SourceRunnerTest, WhatCameFirstGoesFirst) {
  has_short_way = true;
  short_way.waiting = {1, 2, 3};
  auto runner = start(std::make_unique<AtOnce>(1000, shards.executor(0)));
  wait_for(*runner);
  EXPECT_EQ(short_way.delivered.size(), 1000u) << "the queue was emptied meanwhile";
  shards.run(runner->stop({}));

  queue.taken.clear();
  short_way.delivered.clear();
  short_way.waiting.assign(10'000, 7);
  runner = start(std::make_unique<Numbers>(2000));
  wait_for(*runner);
  EXPECT_EQ(queue.taken.size(), 1000u) << "a queue that stands still is not waited for";
  EXPECT_TRUE(short_way.delivered.empty());
  shards.run(runner->stop({}));
}

}  // namespace
}  // namespace flexi::connectors
