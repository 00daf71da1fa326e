// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

#include <gtest/gtest.h>

#include "connectors/mqtt/properties.hpp"

namespace flexi::connectors::mqtt {
namespace {

std::string refusal_of_source(std::string_view url) {
  const auto source = make_source(Endpoint::parse(url).value());
  return source ? "" : source.error().message;
}

std::string refusal_of_destination(std::string_view url) {
  const auto destination = make_destination(Endpoint::parse(url).value());
  return destination ? "" : destination.error().message;
}

TEST(MqttEndpoint, SaysWhatIsWrongWithAnAddress) {
  EXPECT_EQ(refusal_of_source("mqtt://localhost/sensors/+/#"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost/$share/us/sensors/#?version=3.1.1"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost"), "mqtt://localhost: names no topic: write mqtt://localhost:1883/sensors/kitchen");
  EXPECT_NE(refusal_of_source("mqtt://localhost/a#/b").find("is no topic filter"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?client_id=").find("client_id is empty"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?version=4").find("version"), std::string::npos);
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/kitchen?retain=yes"), "");
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/#"), "mqtt://localhost/sensors/#: names no single topic: + and # are for sources");
}

TEST(MqttProperties, KeepAMessageWhole) {
  const auto there_and_back = [](Content content) {
    const auto properties = properties_of(content).value();
    Content back{.bytes = content.bytes};
    read_properties(properties.get(), back);
    return back == content;
  };
  EXPECT_TRUE(there_and_back({.bytes = "{}"}));
  EXPECT_TRUE(there_and_back({.bytes = "{}", .type = "text/csv", .key = "customer 7", .headers = {{"trace", "17"}, {"trace", "Größe"}}}));
  EXPECT_TRUE(there_and_back({.bytes = "{}", .headers = {{"key", "a header"}}}));
}

TEST(MqttProperties, AreText) {
  for (auto* bytes : {"\xff", "\0x"}) {
    const auto refused = properties_of({.bytes = "{}", .headers = {{"photo", std::string(bytes, 2)}}});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().message, "MQTT takes headers, keys and types that are text, which \"photo\" is not");
  }
}

}  // namespace
}  // namespace flexi::connectors::mqtt
