// SPDX-License-Identifier: Apache-2.0
// Cases that need a controlled clock or crashes at chosen moments.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "pipeline/ids.hpp"
#include "pipeline/steps/shape.hpp"
#include "runtime/text/murmur.hpp"
#include "tests/simulation/fakes.hpp"

namespace flexi::simulation {
namespace {

using namespace std::chrono_literals;
using State = core::Receipt::State;
using testing::ElementsAre;

class Scenario : public testing::Test {
 protected:
  Scenario() {
    journal.on_commit = [this](auto& transaction) {
      return crashed ? Result<void>(core::unavailable("killed")) : journal.real->commit(transaction);
    };
    flow.destinations.push_back({.identity = named("orders", "out"),
                                 .ordered = std::make_shared<ScriptedDestination>([this](auto& delivery) {
                                   return store(delivery);
                                 })});
  }

  Result<void> store(const core::Delivery& delivery) {
    for (auto& record : delivery.records) crashed |= record.record.value == "poison";
    if (crashed || down) return core::unavailable("down");
    for (auto& record : delivery.records) {
      stored.emplace_back(record.record.value_bytes());
      ids.emplace_back(record.id);
      record.stored = true;
    }
    return core::ok();
  }

  /// Every run reads all of `values` again, as a server does that has lost the acknowledgements.
  void add_source(const std::vector<std::string>& values) {
    flow.sources = {scripted_source(named("orders", "in"), true, [values](core::Intake& intake) -> Result<void> {
      for (std::uint64_t i = 0; i < values.size(); ++i) intake.add({.value = values[i]}, {"partition", i});
      intake.push();
      return core::ok();
    })};
  }

  void start() {
    pipeline.reset();
    crashed = false;
    pipeline = pipeline::Pipeline::open({journal, scheduler, runtime::LogSink::none(), metrics, limits}).value();
    ASSERT_TRUE(pipeline->configure({flow}));
    pipeline->start_sources();
    run();
  }

  void run(std::chrono::milliseconds after = {}) {
    scheduler.advance(after);
    while (!crashed && scheduler.run_one()) {
    }
  }

  void publish(const std::string& id, core::Ack ack = core::Ack::accepted, const std::string& payload = "1") {
    pipeline->publish({.id = core::MessageId::parse(id).value(),
                       .action = "orders",
                       .payload = core::Json{payload},
                       .ack = ack},
                      {}, [this](Result<core::Reply> reply) {
                        answers.emplace_back(!reply                    ? core::to_string(reply.error().kind)
                                             : reply.value().duplicate ? "duplicate"
                                                                       : "new");
                      });
    run();
  }

  State state_of(const std::string& id) {
    const auto receipts = pipeline->find_receipts(core::MessageId::parse(id).value()).value();
    return receipts.empty() ? State::unknown : receipts.front().state;
  }

  void use_webhook() {
    flow.destinations = {
        {.identity = named("orders", "out"),
         .requests = std::make_shared<ScriptedTarget>([this](auto, auto done) { calls.push_back(done); })}};
  }

  ManualScheduler scheduler{1};
  InterceptedJournal journal;
  runtime::Metrics metrics;
  pipeline::Limits limits;
  pipeline::FlowSpec flow{.action = "orders", .retention = {7 * 24h, 1 << 30}};
  bool crashed = false, down = false;
  std::vector<std::string> stored, ids, answers;
  std::vector<pipeline::RequestTarget::Done> calls;
  std::unique_ptr<pipeline::Pipeline> pipeline;
};

class PoisonScenario : public Scenario, public testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(DeliveryLimits, PoisonScenario, testing::Values(2, 3, 10));

TEST_P(PoisonScenario, OnlyTheRecordThatCrashesTheProcessIsSetAside) {
  limits.delivery_limit = GetParam();
  std::vector<std::string> values;
  for (int i = 0; i < 1000; ++i) values.push_back(i == 777 ? "poison" : std::to_string(i));
  add_source(values);
  int crashes = 0;
  for (start(); crashed && crashes < 20; start()) ++crashes;

  EXPECT_EQ(crashes, GetParam());
  std::erase(values, "poison");
  EXPECT_EQ(stored, values);
  const auto letters = pipeline->list_dead_letters(10, "").value().letters;
  ASSERT_EQ(letters.size(), 1u);
  EXPECT_THAT(letters[0].reason, testing::HasSubstr("the process died"));
}

TEST_F(Scenario, OtherRecordsAtReusedPositionsAreNotRedeliveries) {
  flow.retention = {};
  add_source({"a", "b"});
  start();
  add_source({"a", "restored"});
  start();
  EXPECT_THAT(stored, ElementsAre("a", "b", "restored"));
  EXPECT_EQ(pipeline->account().lines.at(0).duplicates, 1);
}

TEST_F(Scenario, RetentionCountsFromTheDeliveryAndLeavesNothing) {
  down = true;
  add_source({"a"});
  start();
  publish("key");
  run(30 * 24h);
  down = false;
  run(1min);
  run(6 * 24h);
  EXPECT_EQ(state_of(ids.at(0)), State::stored);
  EXPECT_EQ(state_of("key"), State::stored);
  run(25h);
  EXPECT_EQ(state_of(ids.at(0)), State::unknown);
  for (const auto* table : {"journal_batches", "journal_spans", "journal_keys", "journal_deliveries"})
    EXPECT_EQ(InterceptedJournal::rows_of(table), 0) << table;
}

TEST_F(Scenario, OneStuckRecordKeepsNoLaterBatches) {
  flow.retention = {};
  use_webhook();
  start();
  for (int i = 0; i < 5; ++i) publish(std::to_string(i));
  for (int i = 1; i < 5; ++i) calls.at(i)(core::Reply{});
  run();
  run(2s);
  EXPECT_EQ(InterceptedJournal::rows_of("journal_batches"), 1);
  EXPECT_EQ(state_of("0"), State::queued);
  EXPECT_EQ(state_of("4"), State::stored);
  start();
  EXPECT_EQ(calls.size(), 6u);
}

TEST_F(Scenario, AKeyIsKnownWhilePendingAndForKeepIdsAfterwards) {
  flow.retention = {};
  down = true;
  start();
  publish("key");
  run(48h);
  publish("key");
  down = false;
  run(1min);
  run(23h);
  publish("key");
  publish("key", core::Ack::accepted, "2");
  run(2h);
  publish("key", core::Ack::accepted, "2");
  EXPECT_THAT(answers, ElementsAre("new", "duplicate", "duplicate", "conflict", "new"));
  EXPECT_THAT(stored, ElementsAre("1", "2"));
}

TEST_F(Scenario, AMessageIsNotGivenUpOnceAnyCallerWasAnsweredAccepted) {
  use_webhook();
  start();
  publish("alone", core::Ack::stored);
  publish("shared", core::Ack::stored);
  publish("shared");
  for (const auto& done : std::exchange(calls, {})) done(core::unavailable("down"));
  run();
  run(1h);
  ASSERT_EQ(calls.size(), 1u);
  calls[0](core::Reply{});
  run();
  EXPECT_EQ(state_of("alone"), State::discarded);
  EXPECT_EQ(state_of("shared"), State::stored);
}

TEST_F(Scenario, AWebhooksBacklogFollowsItsNameToAnOrderedDestination) {
  const auto ordered = flow;
  use_webhook();
  start();
  for (const auto* number : {"1", "2", "3"}) publish(number, core::Ack::accepted, number);
  ASSERT_TRUE(pipeline->configure({ordered}));
  calls.at(0)(core::unavailable("down"));
  calls.at(1)(core::Reply{});
  run();
  EXPECT_THAT(stored, ElementsAre());
  calls.at(2)(core::unavailable("down"));
  run();
  EXPECT_THAT(stored, ElementsAre("1", "3"));
}

TEST_F(Scenario, KeysKeepTheirPrefixThroughARenameAndAReassignment) {
  const auto send = [this](const std::string& action, const std::string& payload) {
    pipeline->publish({.id = core::MessageId::parse("17").value(),
                       .action = action,
                       .payload = core::Json{payload},
                       .id_from_caller = true},
                      {}, [](auto) {});
    run();
  };
  auto other = flow;
  other.action = "other";
  other.destinations[0].identity = named("other", "out");
  down = true;
  start();
  ASSERT_TRUE(pipeline->configure({flow, other}));
  send("orders", "1");
  send("other", "2");
  flow.renamed_from = std::exchange(flow.action, "sales");
  flow.destinations[0].identity = named("sales", "out");
  start();
  ASSERT_TRUE(pipeline->reassign_backlog("other@out", "sales@out", {}));
  down = false;
  run(1min);
  EXPECT_THAT(stored, ElementsAre("1", "2"));
  EXPECT_THAT(ids, ElementsAre("orders.17", "other.17"));
}

TEST_F(Scenario, AReusedNameSharesNeitherConsumerGroupNorIdsWithTheRenamedAction) {
  add_source({"a"});
  start();
  auto renamed = flow;
  renamed.renamed_from = std::exchange(renamed.action, "sales");
  renamed.sources[0].identity = named("sales", "in");
  renamed.destinations[0].identity = named("sales", "out");
  ASSERT_TRUE(pipeline->configure({renamed}));
  renamed.renamed_from.clear();
  ASSERT_TRUE(pipeline->configure({flow, renamed}));
  run();
  const auto state = journal.load().value();
  EXPECT_EQ(state.sources.at(0).reader, "orders");
  EXPECT_NE(state.sources.at(1).reader, "orders");
  EXPECT_NE(state.flows.at(1).first_action, "orders");
  EXPECT_NE(ids.at(0), ids.at(1));
}

TEST_F(Scenario, AReassignmentCannotBypassItsActionsShape) {
  auto other = flow;
  other.action = "other";
  other.destinations[0].identity = named("other", "out");
  flow.destinations[0].shape = pipeline::Shape::make("", "json_remove(payload, '$.card')").value();
  down = true;
  start();
  publish("key", core::Ack::accepted, R"({"card":1})");
  flow.destinations[0].identity = named("orders", "next");
  ASSERT_TRUE(pipeline->configure({flow, other}));
  EXPECT_FALSE(pipeline->reassign_backlog("orders@out", "other@out", {}));
  EXPECT_TRUE(pipeline->reassign_backlog("orders@out", "orders@next", {}));
  down = false;
  run(1min);
  EXPECT_THAT(stored, ElementsAre("{}"));
}

TEST_F(Scenario, OnlySourcesWithPositionsShrinkTheirBatchesBesideRequests) {
  const auto batch_kib = [this](bool contended, std::string_view partition) {
    journal.contended = contended;
    std::uint64_t count = 0;
    flow.sources = {
        scripted_source(named("orders", "in"), false, [&count, partition](core::Intake& intake) -> Result<void> {
          const std::string value(1024, 'x');
          intake.add({.value = value}, {partition, 0});
          intake.push();
          while (intake.add({.value = value}, {partition, ++count})) continue;
          return core::ok();
        })};
    start();
    return count;
  };
  EXPECT_LE(batch_kib(true, "partition"), 64);
  EXPECT_GE(batch_kib(false, "partition"), 900);
  EXPECT_GE(batch_kib(true, ""), 900);
}

TEST(StoredNames, PositionIdsKeepTheirValues) {
  const auto id = pipeline::position_id(pipeline::partition_base("orders\nkafka://one/orders", "0"), 17,
                                        {.value = "{}", .key = "a"});
  EXPECT_EQ(core::Entry{.position_id = id}.id(), "7ea491f08e040b8004da4d5c2844e0b6");
}

TEST(StoredNames, TheNameHashIsThatOfTheFirstRelease) {
  for (const std::string name : {"", "copy@file:a @file:b", "12345678"})
    EXPECT_EQ(runtime::name_hash(name), std::hash<std::string>()(name));
}

}  // namespace
}  // namespace flexi::simulation
