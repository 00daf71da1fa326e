// SPDX-License-Identifier: Apache-2.0
#include "connectors/destination.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <future>

namespace flexi::connectors {
namespace {

using core::Result;
using namespace std::chrono_literals;

struct Script {
  std::atomic<int> away{0};  ///< so many calls find nobody
  std::atomic<bool> hangs{false};
  std::vector<std::string> got;  ///< read behind the client's stop
};

struct ScriptedDestination final : Destination {
  explicit ScriptedDestination(Script& s) : script(s) {}
  void deliver(std::span<Outgoing> messages) override {
    while (script.hangs) std::this_thread::sleep_for(1ms);
    const bool away = script.away > 0 && script.away-- > 0;
    for (auto& message : messages) {
      if (message.content.bytes == "bad") message.answer = core::invalid_argument("too bad");
      else if (message.content.bytes == "17") message.answer = core::permission_denied("who are you?");
      else if (away && &message != &messages.front()) message.answer = core::unavailable("nobody is there");
      else script.got.push_back(message.content.bytes);
    }
  }
  Script& script;
};

using Answer = std::future<std::shared_ptr<Result<core::Reply>>>;

struct DestinationTest : testing::Test {
  Answer send(std::string text) {
    auto work = [](core::Client* to, std::string json) -> core::awaitable<std::shared_ptr<Result<core::Reply>>> {
      core::Request request{.id = core::MessageId::generate(), .action = "x@y"};
      request.payload = core::Json{std::move(json)};
      co_return std::make_shared<Result<core::Reply>>(co_await to->handle(std::move(request), {}));
    };
    return boost::asio::co_spawn(shards.executor(0), work(client.get(), std::move(text)), boost::asio::use_future);
  }
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  runtime::Shards shards{1};
  Script script;
  std::unique_ptr<core::Client> client =
      connect(std::make_unique<ScriptedDestination>(script), "x://y", {metrics, readiness, runtime::LogSink::none(), shards}, {.stuck = 100ms});
};

TEST_F(DestinationTest, WaitsForAShortOutageAndKeepsEachMessageOnce) {
  script.away = 3;
  script.hangs = true;
  std::vector<Answer> answers;
  for (auto* text : {"0", "1", "2", "3"}) answers.push_back(send(text));
  std::this_thread::sleep_for(20ms);
  script.hangs = false;
  for (auto& answer : answers) EXPECT_TRUE(*answer.get());
  shards.run(client->stop({}));
  EXPECT_EQ(script.got, (std::vector<std::string>{"0", "1", "2", "3"}));
}

TEST_F(DestinationTest, OneThatIsRefusedHoldsUpNoOther) {
  auto bad = send("{\"$message\":{\"text\":\"bad\"}}"), good = send("1");
  EXPECT_EQ(bad.get()->error().message, "too bad");
  EXPECT_TRUE(*good.get());
}

TEST_F(DestinationTest, MessagesWaitForALoginThatIsRefused) {
  const auto refused = send("17").get();
  ASSERT_FALSE(*refused);
  EXPECT_TRUE(core::is_untaken(refused->error()));
  EXPECT_EQ(refused->error().message, "who are you?");
}

TEST_F(DestinationTest, WhatIsStuckTakesFewPlaces) {
  script.hangs = true;
  std::vector<Answer> answers;
  for (int i = 0; i < 20; ++i) answers.push_back(send("1"));
  // Until it is known to be stuck, others are put behind them.
  for (const auto until = std::chrono::steady_clock::now() + 20s; answers.back().wait_for(50ms) != std::future_status::ready;) {
    ASSERT_LT(std::chrono::steady_clock::now(), until);
    answers.push_back(send("1"));
  }
  const auto late = answers.back().get();
  answers.pop_back();
  ASSERT_FALSE(*late);
  EXPECT_TRUE(core::is_untaken(late->error()));
  EXPECT_TRUE(late->error().retry_after);
  script.hangs = false;
  for (auto& answer : answers) EXPECT_TRUE(*answer.get());
}

}  // namespace
}  // namespace flexi::connectors
