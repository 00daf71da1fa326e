// SPDX-License-Identifier: Apache-2.0
// What becomes of deliveries in hand when their connection, channel or consumer goes, against a real RabbitMQ.
#include "queues/rabbitmq/amqp_test_support.hpp"

namespace flexi::queues::rabbitmq {
namespace {

class AmqpBroken : public AmqpTest {
 protected:
  void SetUp() override {
    AmqpTest::SetUp();
    options.attempt_timeout = 600s;  // what is held is not late, however busy the machine is
  }
  template <class Condition>
  static bool eventually(Condition condition) {
    return AmqpTest::eventually(std::move(condition), 120s);
  }
  Store kept;  ///< outlives the listeners where a test fails with messages in their hands
  std::set<std::string> publish(core::Client& client, int count) {
    std::set<std::string> ids;
    for (int i = 0; i < count; ++i) {
      const auto request = log(std::to_string(i));
      EXPECT_TRUE(call(client, request));
      ids.insert(request.id.str());
    }
    return ids;
  }
  /// How often each message was begun, at most.
  static int most_calls(Store& store) {
    std::lock_guard lock(store.mutex);
    int most = 0;
    for (auto& [id, calls] : store.calls) most = std::max(most, calls);
    return most;
  }
};

TEST_F(AmqpBroken, WhatIsStillCarriedOutIsNotBegunASecondTime) {
  Store store;
  store.hold = true;
  auto& t = transport();
  serve(t, store);
  publish(connect(t), 50);
  eventually([&] { return store.held == 50; });
  cut_connections();
  eventually([&] { return counted("redelivered") == 50; });
  store.hold = false;
  eventually([&] { return counted("acked") == 50; });
  EXPECT_EQ(most_calls(store), 1);
  EXPECT_EQ(store.size(), 50u);
  auto other = foreigner();
  eventually([&] { return other.count("flexi.log") == 0; });
  cut_connections();
  eventually([&] { return t.consuming(); });
  EXPECT_EQ(foreigner().count("flexi.log"), 0) << "each was acknowledged";
}

TEST_F(AmqpBroken, WhatEndsWhileThereIsNoConnectionIsTold) {
  Store store;
  store.hold = true;
  options.reconnect_delay = options.max_reconnect_delay = 2'000ms;
  auto& t = transport();
  serve(t, store);
  publish(connect(t), 20);
  eventually([&] { return store.held == 20; });
  cut_connections();
  eventually([&] { return !t.consuming(); });
  store.failures = 5;
  store.hold = false;
  eventually([&] { return store.size() == 15; });
  EXPECT_FALSE(t.consuming()) << "all ended before the connection was there again";
  eventually([&] { return store.size() == 20 && counted("acked") == 25; });
  EXPECT_EQ(counted("retried"), 5) << "the first try's failure counts";
  EXPECT_EQ(most_calls(store), 2) << "of the five that failed";
  EXPECT_EQ(store.arrived().size(), 20u);
}

TEST_F(AmqpBroken, WhatHasNotBegunIsLetGo) {
  Store store;
  store.hold = true;
  options.concurrency = 1;
  auto& t = transport();
  serve(t, store);
  publish(connect(t), 50);
  eventually([&] { return store.held == 1 && counted("consumed") == 50; });
  cut_connections();
  eventually([&] { return counted("redelivered") == 50; });
  store.hold = false;
  eventually([&] { return counted("acked") == 50; });
  EXPECT_EQ(store.size(), 50u);
  EXPECT_EQ(store.arrived().size(), 50u) << "not once from the line of before and once more from RabbitMQ";
}

/// Without ids nobody can tell them apart: one that was acknowledged must not stand for one that comes again.
TEST_F(AmqpBroken, OfManyThatLookAlikeNoneIsLost) {
  options.concurrency = 1;
  serve(transport(), kept);
  auto other = foreigner();
  const auto publish_alike = [&](int count) {
    for (int i = 0; i < count; ++i) other.publish("logs_topic", "log.INFO", R"({"name":"n","data":"alike"})");
  };
  publish_alike(50);
  eventually([&] { return counted("acked") == 50; });
  kept.hold = true;
  serve(transport(), kept);
  publish_alike(50);
  eventually([&] { return counted("consumed") == 100 && kept.held == 2; });
  cut_connections();
  eventually([&] { return counted("redelivered") >= 50; });
  kept.hold = false;
  eventually([&] { return counted("acked") == 100; });
  EXPECT_GE(kept.size(), 100u);
}

/// Messages that wait in a listener's hand go back with each connection that breaks: after 21 times RabbitMQ takes them
/// for poison.
TEST_F(AmqpBroken, ThirtyCutsUnderLoadMakeNoDeadLetter) {
  options.concurrency = 1;
  options.heartbeat = 1'000ms;
  options.actions.clear();
  options.retry_steps = 0;  // what is not there need not be declared by each new connection
  options.reconnect_delay = 20ms;
  options.max_reconnect_delay = 100ms;
  options.reconnect_patience = 20'000ms;  // a publish waits for its connection
  kept.hold = true;
  auto& a = transport();
  auto& b = transport();
  serve(a, kept);
  serve(b, kept);
  auto& client = connect(a);
  std::set<std::string> ids = publish(client, 60);
  for (int cut = 0; cut < 30; ++cut) {
    // Two listeners, what each puts aside, and the publisher.
    const auto before = counted("reconnected");
    cut_connections();
    eventually([&] { return counted("reconnected") >= before + 5; });
    const auto more = publish(client, 1);
    ids.insert(more.begin(), more.end());
  }
  kept.hold = false;
  eventually([&] { return kept.size() == ids.size(); });
  EXPECT_GT(counted("put_back"), 0) << "else it was no test of it";
  auto other = foreigner();
  eventually([&] { return other.count("flexi.log") == 0 && other.count("flexi.log.dlq") == 0; });
  EXPECT_EQ(counted("dead_lettered"), 0);
  EXPECT_TRUE(kept.stored == ids);
}

TEST_F(AmqpBroken, ACancelledConsumerSubscribesAgainAndTheOthersDontNotice) {
  Store store;
  store.hold = true;
  auto& t = transport();
  serve(t, store);
  auto& client = connect(t);
  publish(client, 10);
  eventually([&] { return store.held == 10; });
  auto other = foreigner();
  other.remove("flexi.mail");  // RabbitMQ cancels who consumes it
  auto mail = log("");
  mail.action = core::actions::kMail;
  mail.payload = core::Mail{"", "a@example.com", "s", "m"};
  eventually([&] { return other.count("flexi.mail") == 0; });
  eventually([&] { return bool(call(client, mail)); });
  eventually([&] { return store.held == 11; });
  EXPECT_EQ(counted("reconnected"), 0);
  EXPECT_EQ(counted("redelivered"), 0);
  store.hold = false;
  eventually([&] { return counted("acked") == 11; });
  EXPECT_EQ(most_calls(store), 1);
  eventually([&] { return readiness_.ready(); });
}

}  // namespace
}  // namespace flexi::queues::rabbitmq
