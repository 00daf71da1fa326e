// SPDX-License-Identifier: Apache-2.0
#include "queues/rabbitmq/runs.hpp"

#include <gtest/gtest.h>

#include "drivers/amqp/refusals.hpp"
#include "queues/driver_names.hpp"
#include "queues/rabbitmq/codec.hpp"

namespace flexi::queues::rabbitmq {
namespace {

Identity message(std::size_t number) { return {number, true}; }

TEST(AmqpRuns, WhatIsStillCarriedOutHasTheNewDelivery) {
  Runs runs(10);
  const auto run = runs.begin(message(7), 1);
  EXPECT_FALSE(runs.again(message(7), 1)) << "nothing was lost";
  runs.lose();
  EXPECT_TRUE(run->lost);
  EXPECT_FALSE(runs.again(message(8), 1)) << "another message";
  const auto again = runs.again(message(7), 5);
  ASSERT_TRUE(again);
  EXPECT_EQ(*again, run);
  EXPECT_TRUE(!run->lost && !run->ended && run->tag == 5);
  EXPECT_FALSE(runs.again(message(7), 6)) << "it has its delivery";
}

TEST(AmqpRuns, WhatEndedMeanwhileIsKnownWithWhatCameOfIt) {
  Runs runs(10);
  const auto stored = runs.begin(message(1), 1), failed = runs.begin(message(2), 2), let_go = runs.begin(message(3), 3);
  runs.lose();
  runs.end(stored);
  runs.end(failed, core::unavailable("as told"));
  runs.forget(let_go);
  auto again = runs.again(message(1), 1);
  ASSERT_TRUE(again);
  EXPECT_TRUE((*again)->ended && !(*again)->failure);
  again = runs.again(message(2), 2);
  ASSERT_TRUE(again);
  ASSERT_TRUE((*again)->ended && (*again)->failure);
  EXPECT_EQ((*again)->failure->message, "as told");
  EXPECT_FALSE(runs.again(message(3), 3)) << "it was never begun";
}

TEST(AmqpRuns, AnAcknowledgementMayBeLost) {
  Runs runs(2);
  for (std::uint64_t tag = 1; tag <= 3; ++tag) runs.end(runs.begin(message(tag), tag));
  runs.lose();
  EXPECT_FALSE(runs.again(message(1), 1)) << "no more than prefetch can be unacknowledged";
  EXPECT_TRUE(runs.again(message(2), 2));
  EXPECT_TRUE(runs.again(message(3), 3));
}

TEST(AmqpRuns, MessagesThatLookAlikeAreAsManyAsTheyWere) {
  Runs runs(10);
  runs.begin(message(7), 1);
  runs.begin(message(7), 2);
  runs.lose();
  EXPECT_TRUE(runs.again(message(7), 1));
  EXPECT_TRUE(runs.again(message(7), 2));
  EXPECT_FALSE(runs.again(message(7), 3)) << "a third one is another message";
}

TEST(AmqpRuns, OfTwoThatLookAlikeNoneIsTakenForTheOther) {
  Runs runs(10);
  const Identity alike{7, false};
  runs.end(runs.begin(alike, 1));
  const auto running = runs.begin(alike, 2);
  runs.lose();
  EXPECT_EQ(runs.again(alike, 1), running) << "whichever of them it is, one is carried out and one delivery ends";
  EXPECT_FALSE(runs.again(alike, 2)) << "the first may be acknowledged: this is another message, perhaps";
}

TEST(AmqpRuns, AMessageIsTheSameHoweverOftenRabbitMqDeliversIt) {
  Message first;
  first.message_id = "m";
  first.body = R"({"name":"n","data":"d"})";
  first.body_bytes = first.body.size();
  auto again = first;
  again.set("x-delivery-count", std::int64_t{3});
  again.set(headers::kPutBack, std::int64_t{1});
  EXPECT_EQ(identity_of(first).hash, identity_of(again).hash);
  EXPECT_TRUE(identity_of(first).certain);
  auto next = first, mended = first, other = first, replayed = for_replay(first), nameless = first;
  next.set(headers::kAttempt, std::int64_t{2});
  mended.body[1] = ' ';
  other.message_id = "n";
  for (auto* different : {&next, &mended, &other, &replayed})
    EXPECT_NE(identity_of(first).hash, identity_of(*different).hash);
  nameless.message_id.clear();
  EXPECT_FALSE(identity_of(nameless).certain);
}

TEST(AmqpRefusals, TheLargestMessageIsReadFromRabbitMqsWords) {
  MethodReply refusal{.code = 406,
                      .text = "PRECONDITION_FAILED - message size 2097152 is larger than configured max size 1048576"};
  EXPECT_EQ(max_message_size_of(refusal), 1'048'576u);
  EXPECT_EQ(refusal_of(refusal).kind, core::ErrorKind::invalid_argument);
  refusal.text = "PRECONDITION_FAILED - unknown delivery tag 82";
  EXPECT_FALSE(max_message_size_of(refusal));
  EXPECT_EQ(refusal_of(refusal).kind, core::ErrorKind::unavailable);
}

}  // namespace
}  // namespace flexi::queues::rabbitmq
