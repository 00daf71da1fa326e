// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/nats.hpp"

#include <gtest/gtest.h>

#include "connectors/nats/message.hpp"

namespace flexi::connectors::nats {
namespace {

std::string problem(auto make, std::string_view url) {
  auto made = make(Endpoint::parse(url).value());
  return made ? "" : made.error().message;
}

TEST(NatsEndpoint, WantsASubject) {
  for (auto* url : {"nats://one:4222,two/orders.new", "nats:orders", "nats://token@one/orders?stream=ORDERS", "natss://me:secret@one/orders?verify=no"}) {
    EXPECT_EQ(problem(make_source, url), "") << url;
    EXPECT_EQ(problem(make_destination, url), "") << url;
  }
  for (auto* url : {"nats://one", "nats://one/a..b", "nats://one/.a", "nats://one/a.", "nats://one/a b", "nats://one/a.>.b"}) {
    EXPECT_NE(problem(make_source, url), "") << url;
    EXPECT_NE(problem(make_destination, url), "") << url;
  }
}

TEST(NatsEndpoint, OnlyASourceHasAPattern) {
  for (auto* url : {"nats://one/orders.*", "nats://one/orders.>"}) {
    EXPECT_EQ(problem(make_source, url), "") << url;
    EXPECT_EQ(problem(make_destination, url), std::string(url) + ": is a pattern: messages go to one subject, without * and >");
  }
}

TEST(NatsEndpoint, OptionsAreChecked) {
  EXPECT_EQ(problem(make_source, "nats://one/a?group=erp&begin=latest"), "");
  for (auto* options : {"group=a.b", "begin=yesterday", "credentials_file=/nowhere", "ca_file=/etc/ssl/certs/ca-certificates.crt", "durable=x"})
    EXPECT_NE(problem(make_source, std::string("nats://one/a?") + options), "") << options;
}

FLEXI_LATE(libnats, nats_Open);

struct NatsMessage : testing::Test {
  static void SetUpTestSuite() { nats_Open(-1); }  // a connection does it, else
};

Outgoing outgoing(Content content) { return {.id = core::MessageId::parse("order-17").value(), .action = "orders", .content = std::move(content)}; }

TEST_F(NatsMessage, CarriesKeyTypeAndHeaders) {
  const Content content{
      .bytes = std::string("a\0b", 3), .type = "text/csv", .key = "customer 7", .headers = {{"Trace", "17"}, {"Trace", "18"}, {"Where", "Köln"}}};
  auto message = message_of(outgoing(content), "orders.new", "", "");
  ASSERT_TRUE(message);
  auto wanted = content;
  wanted.headers.insert(wanted.headers.begin(), {"Nats-Msg-Id", "order-17"});
  EXPECT_EQ(content_of(*message.value()), wanted);
}

TEST_F(NatsMessage, CommandsOfTheServerAreNotPassedOn) {
  auto message = message_of(outgoing({.bytes = "1", .headers = {{"Nats-Rollup", "all"}, {"nats-msg-id", "other"}}}), "orders.new", "", "ORDERS");
  ASSERT_TRUE(message);
  const Content::Headers wanted{{"Nats-Expected-Stream", "ORDERS"}, {"Nats-Msg-Id", "order-17"}};
  EXPECT_EQ(content_of(*message.value()).headers, wanted);
}

TEST_F(NatsMessage, AHeaderThatWouldBreakTheMessageIsRefused) {
  for (auto& header : Content::Headers{{"a b", "1"}, {"a:", "1"}, {"", "1"}, {"ä", "1"}, {"a", "1\r\nNats-Rollup: all"}, {"a", std::string("1\0", 2)}}) {
    auto message = message_of(outgoing({.bytes = "1", .headers = {header}}), "orders.new", "", "");
    ASSERT_FALSE(message) << header.first;
    EXPECT_EQ(message.error().kind, core::ErrorKind::invalid_argument);
  }
}

}  // namespace
}  // namespace flexi::connectors::nats
