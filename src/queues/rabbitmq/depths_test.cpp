// SPDX-License-Identifier: Apache-2.0
// What is said of queues whose depth RabbitMQ does not know.
#include <boost/asio/use_awaitable.hpp>

#include "queues/rabbitmq/amqp.hpp"
#include "queues/rabbitmq/fake_rabbitmq.hpp"

namespace flexi::queues::rabbitmq {
namespace {

TEST(AmqpDepths, AQueueWithoutALeaderIsNotCalledEmpty) {
  FakeRabbitMq server({.leaderless = "flexi.log"});
  runtime::Metrics metrics;
  runtime::Readiness readiness;
  runtime::Shards shards(1);
  AmqpOptions options;
  options.url = server.url();
  options.retry_steps = 1;
  auto transport = std::move(make_transport(options, {metrics, readiness, runtime::LogSink::none(), shards})).value();
  std::optional<core::Result<std::vector<QueueDepth>>> seen;
  auto work = [](AmqpTransport* t, std::optional<core::Result<std::vector<QueueDepth>>>* out) -> boost::asio::awaitable<void> {
    out->emplace(co_await t->depths(core::CallContext::with_timeout(std::chrono::seconds(20))));
    co_await t->stop();
  };
  shards.run(work(transport.get(), &seen));
  ASSERT_TRUE(*seen) << seen->error().message << seen->error().detail;
  EXPECT_EQ(seen->value().size(), 10u) << "three each of logs, mails and requests, and the log-ins";
  for (auto& depth : seen->value()) EXPECT_EQ(depth.known, depth.queue != "flexi.log") << depth.queue;
  transport.reset();
  shards.join();
}

}  // namespace
}  // namespace flexi::queues::rabbitmq
