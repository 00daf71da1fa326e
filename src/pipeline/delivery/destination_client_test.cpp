// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/destination_client.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <future>
#include <thread>

#include "runtime/async/shards.hpp"

namespace flexi::pipeline {
namespace {

using core::Result;
using namespace std::chrono_literals;

struct ClientScript {
  std::atomic<int> failures{0};  ///< this many deliveries fail after their first record
  std::atomic<bool> hangs{false};
  std::vector<std::string> stored;
  std::vector<std::vector<std::string>> batches;  ///< of ids
};

struct ClientTestDestination final : core::Destination {
  explicit ClientTestDestination(ClientScript& s) : script(s) {}
  Result<void> deliver(const core::Delivery& delivery) override {
    script.hangs.wait(true);
    const bool fails = script.failures-- > 0;
    script.batches.emplace_back();
    for (auto& outgoing : delivery.records) {
      EXPECT_TRUE(outgoing.by_id);
      script.batches.back().emplace_back(outgoing.id);
      if (outgoing.record.value == "17") return core::permission_denied("who are you?");
      if (fails && &outgoing != &delivery.records.front()) return core::unavailable("connection refused");
      outgoing.stored = outgoing.record.value != "bad";
      if (outgoing.stored) script.stored.emplace_back(outgoing.record.value_bytes());
      else outgoing.reject(core::invalid_argument("too bad"));
    }
    return core::ok();
  }
  std::size_t max_batch_records() const override { return 3; }
  ClientScript& script;
};

using Answer = std::future<std::shared_ptr<Result<core::Reply>>>;

struct DestinationClientTest : testing::Test {
  /// The text is also the caller's key, if it can be one.
  Answer send(std::string text) {
    auto work = [](core::Client* to, std::string json) -> core::awaitable<std::shared_ptr<Result<core::Reply>>> {
      const auto key = core::MessageId::parse(json);
      core::Request request{.id = key ? key.value() : core::MessageId::generate(),
                            .action = "x@y",
                            .id_from_caller = key.has_value()};
      request.payload = core::Json{std::move(json)};
      co_return std::make_shared<Result<core::Reply>>(co_await to->handle(std::move(request), {}));
    };
    return boost::asio::co_spawn(shards.executor(0), work(client.get(), std::move(text)), boost::asio::use_future);
  }
  /// @return which of the calls succeeded
  std::vector<bool> send_together(const std::vector<std::string>& texts) {
    std::vector<Answer> answers;
    boost::asio::post(shards.executor(0), boost::asio::use_future([&] {
                        for (auto& text : texts) answers.push_back(send(text));
                      }))
        .get();
    std::vector<bool> succeeded;
    for (auto& answer : answers) succeeded.push_back(answer.get()->has_value());
    return succeeded;
  }
  std::unique_ptr<core::Client> make(DestinationClientOptions options) {
    return make_destination_client(std::make_unique<ClientTestDestination>(script), "x", "x://y",
                                   runtime::LogSink::none(), options);
  }
  runtime::Shards shards{1};
  ClientScript script;
  std::unique_ptr<core::Client> client = make({.stuck_after = 100ms});
};

TEST_F(DestinationClientTest, AShortOutageKeepsTheOrder) {
  script.failures = 3;
  EXPECT_EQ(send_together({"0", "1", "2", "3"}), std::vector(4, true));
  EXPECT_EQ(script.stored, (std::vector<std::string>{"0", "1", "2", "3"}));
}

TEST_F(DestinationClientTest, NoCallOvertakesOneThatFailed) {
  client = make({.wait_for_outages = false});
  script.failures = 1;
  EXPECT_EQ(send_together({"0", "1", "2", "3", "4"}), (std::vector{true, false, false, false, false}));
}

TEST_F(DestinationClientTest, BatchesAreBoundedAndHaveUniqueIds) {
  send_together({"0", "0", "1", "2", "3"});
  EXPECT_EQ(script.batches, (std::vector<std::vector<std::string>>{{"x.0"}, {"x.0", "x.1", "x.2"}, {"x.3"}}));
}

TEST_F(DestinationClientTest, ARejectedRecordDelaysNoOther) {
  auto bad = send("{\"$message\":{\"text\":\"bad\"}}"), good = send("1");
  EXPECT_EQ(bad.get()->error().message, "too bad");
  EXPECT_TRUE(*good.get());
}

TEST_F(DestinationClientTest, MessagesWaitForALoginThatIsRefused) {
  const auto refused = send("17").get();
  ASSERT_FALSE(*refused);
  EXPECT_TRUE(core::is_untaken(refused->error()));
  EXPECT_EQ(refused->error().message, "who are you?");
}

TEST_F(DestinationClientTest, FewCallsWaitForAStuckDestination) {
  script.hangs = true;
  std::vector<Answer> answers;
  for (int i = 0; i < 20; ++i) answers.push_back(send("1"));
  // Until it is known to be stuck, further calls are queued.
  for (const auto until = std::chrono::steady_clock::now() + 20s;
       answers.back().wait_for(50ms) != std::future_status::ready;) {
    ASSERT_LT(std::chrono::steady_clock::now(), until);
    answers.push_back(send("1"));
  }
  const auto late = answers.back().get();
  answers.pop_back();
  ASSERT_FALSE(*late);
  EXPECT_TRUE(core::is_untaken(late->error()));
  EXPECT_TRUE(late->error().retry_after);
  script.hangs = false;
  script.hangs.notify_all();
  for (auto& answer : answers) EXPECT_TRUE(*answer.get());
}

}  // namespace
}  // namespace flexi::pipeline
