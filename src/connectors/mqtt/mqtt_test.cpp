// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

#include <gtest/gtest.h>

#include "connectors/mqtt/properties.hpp"

namespace flexi::connectors::mqtt {
namespace {

std::string refusal_of_source(std::string_view url) {
  const auto source = make_source(drivers::Endpoint::parse(url).value());
  return source ? "" : source.error().message;
}

std::string refusal_of_destination(std::string_view url) {
  const auto destination = make_destination(drivers::Endpoint::parse(url).value());
  return destination ? "" : destination.error().message;
}

TEST(MqttEndpoint, SaysWhatIsWrongWithAnAddress) {
  EXPECT_EQ(refusal_of_source("mqtt://localhost/sensors/+/#"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost/$share/us/sensors/#?version=3.1.1"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost"), "mqtt://localhost: names no topic: write mqtt://localhost:1883/sensors/kitchen");
  EXPECT_NE(refusal_of_source("mqtt://localhost/a#/b").find("is not a topic filter"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?client_id=").find("client_id is empty"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?version=4").find("version"), std::string::npos);
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/kitchen?retain=yes"), "");
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/#"), "mqtt://localhost/sensors/#: must name a single topic: + and # are only for sources");
}

std::string encoded(std::initializer_list<core::Header> headers) {
  std::string buffer;
  for (const auto& header : headers) core::append_header(buffer, header);
  return buffer;
}

TEST(MqttProperties, KeepAMessageWhole) {
  const auto round_trips = [](const core::Record& record) { return PropertyReader().read(properties_of(record).value().get()) == record; };
  EXPECT_TRUE(round_trips({}));
  EXPECT_TRUE(round_trips({.key = "customer 7", .content_type = "text/csv", .headers = {encoded({{"trace", "17"}, {"trace", "Größe"}})}}));
  EXPECT_TRUE(round_trips({.headers = {encoded({{"key", "a header"}})}}));
}

TEST(MqttProperties, AreText) {
  for (auto* bytes : {"\xffx", "\0x", "\tx", "\xc2\x85"}) {
    const auto refused = properties_of({.headers = {encoded({{"photo", std::string_view(bytes, 2)}})}});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().message,
              "MQTT cannot carry \"photo\": headers, keys and types must be UTF-8 without control characters, and shorter than 64 KiB");
  }
}

}  // namespace
}  // namespace flexi::connectors::mqtt
