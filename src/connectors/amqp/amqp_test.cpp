// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/amqp.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/amqp/confirms.hpp"
#include "connectors/amqp/fields.hpp"
#include "connectors/amqp/stream_position.hpp"

namespace flexi::connectors::amqp {
namespace {

using testing::HasSubstr;

TEST(AmqpConnector, IsAQueueOrAnExchange) {
  for (auto* url : {"amqp://host/erp?queue=orders", "amqps://me:secret@one,two:5673?queue=a b&prefetch=1000&verify=no"})
    EXPECT_TRUE(make_source(drivers::Endpoint::parse(url).value())) << url;
  for (auto* url :
       {"amqp://host?queue=orders", "amqp://host/?exchange=erp", "amqp://host/%2F?exchange=erp&key=orders.new"})
    EXPECT_TRUE(make_destination(drivers::Endpoint::parse(url).value())) << url;
}

TEST(AmqpConnector, SaysWhatAnAddressLacks) {
  const auto source = [](const char* url) {
    return make_source(drivers::Endpoint::parse(url).value()).error().message;
  };
  const auto destination = [](const char* url) {
    return make_destination(drivers::Endpoint::parse(url).value()).error().message;
  };
  EXPECT_THAT(source("amqp://host/orders"), HasSubstr("names no queue: write amqp://"));
  EXPECT_THAT(source("amqp://host?queue=a&prefetch=1001"), HasSubstr("option prefetch must be 1 to 1000"));
  EXPECT_THAT(source("amqp://host:x?queue=a"), HasSubstr("amqp://host:x"));
  EXPECT_THAT(source("amqp://host?queue=a&ca_file=x"), HasSubstr("TLS options"));
  for (auto* url : {"amqp://host/orders", "amqp://host?queue=a&exchange=b", "amqp://host?queue=a&key=b"})
    EXPECT_THAT(destination(url), HasSubstr("must name a queue, or an exchange"));
}

TEST(AmqpConnector, TypedHeadersSurviveARoundTrip) {
  using enum core::HeaderType;
  drivers::amqp::Pool pool;
  std::string buffer;
  const auto round_trip = [&](const core::Header& header) {
    return header_of({drivers::amqp::bytes_of(header.name), field_of(header, pool)}, buffer);
  };
  const core::Header headers[] = {
      {"a"},
      {"a", ""},
      {"a", "-7", integer},
      {"a", "false", boolean},
      {"a", "0.1", real},
      {"a", "2.0", real},
      {"a", "1700000000", timestamp},
      {"a", R"({"b":[1,2.0,"",null,true,{}]})", json}};
  for (const auto& header : headers) EXPECT_EQ(round_trip(header), header) << header.value.value_or("null");
  for (const auto type : {integer, boolean, real, timestamp, json})
    EXPECT_EQ(round_trip({"a", "1x", type}), (core::Header{"a", "1x"}));
}

TEST(AmqpConnector, ConfirmsMayComeOutOfOrderAndAfterAReturn) {
  using enum Confirms::Outcome;
  Confirms confirms;
  confirms.add("earlier");
  confirms.end_round();
  for (const auto* id : {"a", "b", "c", "d"}) confirms.add(id);
  confirms.on_confirm(1, true, true);
  confirms.on_confirm(4, false, false);
  confirms.on_return(AMQP_NO_ROUTE, "", "", {.message_id = "b"});
  confirms.on_confirm(4, true, true);
  EXPECT_THAT((std::vector{confirms.outcome(0), confirms.outcome(1), confirms.outcome(2), confirms.outcome(3)}),
              testing::ElementsAre(stored, unroutable, refused, unknown));
  EXPECT_EQ(confirms.unanswered(), 1U);
}

TEST(AmqpConnector, ReadsAStoredOpaqueHeader) {
  const core::Headers stored{"\x08priority\x0d\x04high"};
  EXPECT_EQ(*stored.begin(), (core::Header{"priority", "high", core::HeaderType::opaque}));
}

TEST(AmqpConnector, StreamPositionFormat) {
  for (const auto* text : {"2 first", "0 since 1700000000", "1 after 17 18446744073709551615"})
    EXPECT_EQ(StreamPosition::parse(text).value().format(), text);
  for (const auto* text : {"", "0", "0 after 17", "0 before 1 2"}) EXPECT_FALSE(StreamPosition::parse(text)) << text;
}

}  // namespace
}  // namespace flexi::connectors::amqp
