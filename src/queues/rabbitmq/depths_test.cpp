// SPDX-License-Identifier: Apache-2.0
// What is said of queues whose depth RabbitMQ does not know.
#include <boost/asio/use_awaitable.hpp>

#include "queues/rabbitmq/amqp.hpp"
#include "queues/rabbitmq/fake_rabbitmq.hpp"

namespace flexi::queues::rabbitmq {
namespace {

/// @param leaderless the queue that reports a missing leader when it is asked for a message
std::vector<QueueDepth> depths_with(std::string leaderless, std::vector<std::string> actions = {}) {
  FakeRabbitMq server({.leaderless = std::move(leaderless)});
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  runtime::Shards shards(1);
  AmqpOptions options;
  options.url = server.url();
  options.retry_steps = 1;
  options.actions = std::move(actions);
  auto transport = std::move(make_transport(options, {metrics, readiness, runtime::LogSink::none(), shards})).value();
  std::optional<core::Result<std::vector<QueueDepth>>> seen;
  auto work = [](AmqpTransport* t,
                 std::optional<core::Result<std::vector<QueueDepth>>>* out) -> boost::asio::awaitable<void> {
    out->emplace(co_await t->depths(core::CallContext::with_timeout(std::chrono::seconds(20))));
    co_await t->stop();
  };
  shards.run(work(transport.get(), &seen));
  transport.reset();
  shards.join();
  EXPECT_TRUE(*seen) << seen->error().message << seen->error().detail;
  return *seen ? seen->value() : std::vector<QueueDepth>();
}

TEST(AmqpDepths, AQueueWithoutALeaderIsNotCalledEmpty) {
  const auto depths = depths_with("flexi.log");
  EXPECT_EQ(depths.size(), 10u) << "three each of logs, mails and requests, and the log-ins";
  for (auto& depth : depths) EXPECT_EQ(depth.known, depth.queue != "flexi.log") << depth.queue;
}

TEST(AmqpDepths, TakesNoMessageFromAQueueThatKeepsOrder) {
  const auto depths = depths_with("flexi.action.orders@erp", {"orders@erp"});
  EXPECT_EQ(depths.size(), 13u);
  for (auto& depth : depths) EXPECT_TRUE(depth.known) << depth.queue << " was asked for a message";
}

}  // namespace
}  // namespace flexi::queues::rabbitmq
