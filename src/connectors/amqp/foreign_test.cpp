// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/foreign.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace flexi::connectors::amqp {
namespace {

using testing::HasSubstr;

TEST(ForeignRabbitMq, IsAQueueOrAnExchange) {
  for (auto* url : {"amqp://host/erp?queue=orders", "amqps://me:secret@one,two:5673?queue=a b&prefetch=1000&verify=no"})
    EXPECT_TRUE(make_source(drivers::Endpoint::parse(url).value())) << url;
  for (auto* url : {"amqp://host?queue=orders", "amqp://host/?exchange=erp", "amqp://host/%2F?exchange=erp&key=orders.new"})
    EXPECT_TRUE(make_destination(drivers::Endpoint::parse(url).value())) << url;
}

TEST(ForeignRabbitMq, SaysWhatAnAddressLacks) {
  const auto source = [](const char* url) { return make_source(drivers::Endpoint::parse(url).value()).error().message; };
  const auto destination = [](const char* url) { return make_destination(drivers::Endpoint::parse(url).value()).error().message; };
  EXPECT_THAT(source("amqp://host/orders"), HasSubstr("names no queue: write amqp://"));
  EXPECT_THAT(source("amqp://host?queue=a&prefetch=1001"), HasSubstr("option prefetch must be 1 to 1000"));
  EXPECT_THAT(source("amqp://host:x?queue=a"), HasSubstr("amqp://host:x"));
  EXPECT_THAT(source("amqp://host?queue=a&ca_file=x"), HasSubstr("options of TLS"));
  for (auto* url : {"amqp://host/orders", "amqp://host?queue=a&exchange=b", "amqp://host?queue=a&key=b"})
    EXPECT_THAT(destination(url), HasSubstr("must name a queue, or an exchange"));
}

}  // namespace
}  // namespace flexi::connectors::amqp
