// SPDX-License-Identifier: Apache-2.0
// Isolation between actions, and the stored format that came with it.
#include <sqlite3.h>

#include "queues/embedded/queue_table.hpp"
#include "queues/embedded/queue_test_support.hpp"

namespace flexi::queues::embedded::testing {
namespace {

struct PerActionTest : QueueTest {
  using State = core::Receipt::State;
  ~PerActionTest() override { close(); }

  static Request order(const std::string& id) {
    auto request = log_request(id);
    request.action = "orders";
    request.payload = core::Json{"1"};
    return request;
  }
  core::Receipt receipt(const std::string& id) {
    return run(queue_->find_receipt(core::MessageId::parse(id).value(), {})).value().value();
  }
  bool reaches(const std::string& id, State state) {
    return eventually([&] { return receipt(id).state == state; });
  }

  ScriptedHandler handler_{[](const Request& request, unsigned) -> Result<Reply> {
    if (request.id.str() == "invalid") return core::invalid_argument("rejected");
    return Reply{.filtered = request.id.str() == "unwanted"};
  }};
};

TEST_F(PerActionTest, AStalledActionTakesNoSlotsOrPrefetchFromOthers) {
  options_.prefetch = 4;
  options_.concurrency = 2;
  options_.attempt_timeout = std::chrono::minutes(5);
  open();
  handler_.hold(true);
  serve(handler_);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(publish(order("o" + std::to_string(i))));
  ASSERT_TRUE(handler_.wait_for_calls(2));
  handler_.hold(false);
  EXPECT_TRUE(publish(log_request("entry", "data", Ack::stored)));
  EXPECT_EQ(handler_.seen().size(), 3u);
  EXPECT_EQ(receipt("o9").where, "queue") << "fetching a later log entry does not mark it as being handled";
  stop_server({});
  serve(handler_);
  EXPECT_TRUE(eventually([&] { return ledger().stored == 11; }));
}

TEST_F(PerActionTest, DeadLettersFillOnlyTheirActionsQuota) {
  options_.max_messages = 1;
  open();
  serve(handler_);
  ASSERT_TRUE(publish(order("invalid")));
  ASSERT_TRUE(reaches("invalid", State::dead_lettered));
  reopen();
  EXPECT_EQ(publish(order("next")).error().kind, core::ErrorKind::overloaded);
  EXPECT_TRUE(publish(log_request("entry")));
  EXPECT_EQ(run(queue_->status({})).value().fill, 1.0);
  ASSERT_TRUE(run(queue_->discard({order("invalid").id}, {})));
  EXPECT_TRUE(publish(order("next")));
}

TEST_F(PerActionTest, AFetchSkipsTheBacklogOfOtherActions) {
  constexpr int kBacklog = 1000;
  open();
  QueueTable table(options_);
  ASSERT_TRUE(database_->write_now([&](drivers::sqlite::Connection& c) -> Result<void> {
    for (int i = 0; i <= kBacklog; ++i) {
      Message message{
          .id = std::to_string(i), .action = i < kBacklog ? "orders" : "log", .payload = "1", .due_at = i % 2};
      FLEXI_TRY(table.insert(c, message, 0));
    }
    int work = 0;
    sqlite3_progress_handler(
        c.handle(), 1,
        [](void* count) {
          ++*static_cast<int*>(count);
          return 0;
        },
        &work);
    const auto fetched = table.fetch(c, {.action = "log", .caught_up = true, .limit = 10, .now = 2});
    sqlite3_progress_handler(c.handle(), 0, nullptr, nullptr);
    EXPECT_EQ(fetched.value().messages.size(), 1u);
    EXPECT_LT(work, kBacklog);
    return core::ok();
  }));
}

TEST_F(PerActionTest, AFilteredMessageHasItsOwnReceipt) {
  open();
  serve(handler_);
  ASSERT_TRUE(publish(order("unwanted")) && publish(order("wanted")));
  EXPECT_TRUE(reaches("unwanted", State::filtered) && reaches("wanted", State::stored));
  EXPECT_EQ(ledger().stored, 2);
  EXPECT_EQ(ledger().filtered, 1);
}

TEST_F(PerActionTest, ADelayedMessageShowsItsDeliveryTime) {
  open();
  serve(handler_);
  auto request = order("later");
  request.deliver_at = request.accepted_at + std::chrono::minutes(1);
  ASSERT_TRUE(publish(request));
  shift_ = std::chrono::minutes(2);
  queue_->wake();
  ASSERT_TRUE(reaches("later", State::stored));
  EXPECT_GE(receipt("later").at, request.deliver_at);
}

TEST_F(PerActionTest, AQueueOfFormat6ResumesAfterACrash) {
  {
    auto database = drivers::sqlite::Database::open({.path = file()}, runtime::LogSink::none(), metrics_).value();
    ASSERT_TRUE(database->migrate("queue", QueueTable::migrations().first(6)));
    ASSERT_TRUE(database->write_now([](drivers::sqlite::Connection& c) {
      return c.execute(R"(
        INSERT INTO queue_ids VALUES(1, 'delivered', 'copy@file:out', 0, 1, 2, 'from:in@1'), (2, 'fetched', 'orders', 0, 1, 0, ''), (3, 'new', 'orders', 0, 1, 0, '');
        INSERT INTO queue_messages SELECT seq, id, action, '1', 1, 0, 0, 0, 0, '', '', 0, '', 0, '' FROM queue_ids WHERE seq > 1;
        INSERT INTO queue_ledger VALUES('copy@file:out', 1, 1, 0, 0, 0, 0, 0, 0, 0), ('orders', 2, 0, 0, 0, 0, 2, 0, 0, 2);
        UPDATE queue_mark SET fetched_to = 2;)");
    }));
  }
  open();
  serve(handler_);
  EXPECT_TRUE(reaches("fetched", State::stored) && reaches("new", State::stored));
  EXPECT_EQ(ledger().redelivered, 1);
  EXPECT_EQ(receipt("delivered").state, State::stored);
  EXPECT_EQ(receipt("delivered").hops, "from:in@1");
}

}  // namespace
}  // namespace flexi::queues::embedded::testing
