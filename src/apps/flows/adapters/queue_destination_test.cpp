// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/queue_destination.hpp"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <map>
#include <vector>

#include "runtime/async/shards.hpp"

namespace flexi::apps {
namespace {

struct QueueDestinationTest : ::testing::Test {
  struct Queue final : core::Handler {
    core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext) override {
      const std::string id(request.id.str());
      EXPECT_EQ(request.action, "orders@erp");
      if (refusals.contains(id)) co_return refusals.at(id);
      most_in_flight = std::max(most_in_flight, ++in_flight);
      // Later calls return first.
      for (int turns = 'z' - id[0]; turns > 0; --turns)
        co_await boost::asio::post(co_await boost::asio::this_coro::executor, boost::asio::use_awaitable);
      --in_flight;
      if (id >= down_from) co_return core::unavailable("connection lost");
      co_return core::Reply{};
    }
    std::map<std::string, core::Error> refusals;
    std::string down_from = "z";
    int in_flight = 0, most_in_flight = 0;
  };
  struct Spool final : core::Handler {
    core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext) override {
      ids += request.id.str();
      co_return core::Reply{};
    }
    std::string ids;
  };

  /// @return the ids of the stored records
  std::string deliver() {
    for (const auto* id : {"a", "b", "c", "d", "e"}) records.push_back({.record = {.value = "1"}, .message_id = id});
    succeeded = make_queue_destination(queue, "orders@erp", shards.executor(0), &spool)
                    ->deliver({.records = records})
                    .has_value();
    std::string stored;
    for (auto& record : records)
      if (record.stored) stored += record.message_id;
    return stored;
  }

  runtime::Shards shards{1};
  Queue queue;
  Spool spool;
  std::vector<core::Outgoing> records;
  bool succeeded = false;
};

TEST_F(QueueDestinationTest, UnconfirmedRecordsAreSpooledInOrder) {
  queue.down_from = "c";
  EXPECT_EQ(deliver(), "abcde");
  EXPECT_EQ(spool.ids, "cde");
  EXPECT_EQ(queue.most_in_flight, 4);
}

TEST_F(QueueDestinationTest, NothingOvertakesARecordThatFoundNoRoom) {
  queue.refusals["c"] = core::overloaded("full");
  EXPECT_EQ(deliver(), "ab");
  EXPECT_FALSE(succeeded);
}

TEST_F(QueueDestinationTest, AnInvalidRecordIsRejectedAlone) {
  queue.refusals["c"] = core::invalid_argument("too large");
  EXPECT_EQ(deliver(), "abde");
  EXPECT_TRUE(succeeded && records[2].rejection);
}

}  // namespace
}  // namespace flexi::apps
