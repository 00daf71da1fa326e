// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/mqtt.hpp"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

#include "connectors/mqtt/drop_detector.hpp"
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

TEST(MqttDropDetector, CountsTheGapsOfAServerThatNumbersEveryMessage) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    DropDetector detector(1'000);
    std::uint64_t dropped = 0;
    for (std::uint64_t sent = 0, number = random() % 65'535; sent < 140'000; ++sent, ++number) {
      const auto gap = sent >= 100 && random() % 500 == 0 ? random() % 60'000 : 0;
      if ((number + gap) % 65'535 > 1'000) {  // lower ids may be reused ones
        number += gap;
        dropped += gap;
      }
      detector.note(static_cast<int>(number % 65'535) + 1);
      // Sent again.
      if (random() % 100 == 0) detector.note(static_cast<int>((number + 65'535 - random() % 1'000) % 65'535) + 1);
    }
    EXPECT_EQ(detector.take_dropped(), dropped) << seed;
    EXPECT_EQ(detector.take_dropped(), 0U);
  }
}

TEST(MqttDropDetector, IgnoresServersThatReuseIdsOrChooseThemAtRandom) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    DropDetector reusing(1'000), arbitrary(1'000);
    std::set<int> free_ids;
    for (int id = 1; id <= 1'000; ++id) free_ids.insert(id);
    std::vector<int> in_flight;
    for (int burst = 0; burst < 100; ++burst) {
      DropDetector reconnected(1'000);
      for (const int id : in_flight) reconnected.note(id);
      EXPECT_EQ(reconnected.take_dropped(), 0U) << seed;
      for (auto count = random() % 1'200; count > 0 && !free_ids.empty(); --count) {
        reusing.note(in_flight.emplace_back(free_ids.extract(free_ids.begin()).value()));
        arbitrary.note(static_cast<int>(random() % 65'535) + 1);
      }
      const auto acknowledged = in_flight.begin() + static_cast<std::ptrdiff_t>(random() % (in_flight.size() + 1));
      free_ids.insert(in_flight.begin(), acknowledged);
      in_flight.erase(in_flight.begin(), acknowledged);
    }
    EXPECT_EQ(reusing.take_dropped() + arbitrary.take_dropped(), 0U) << seed;
  }
}

TEST(MqttEndpoint, SaysWhatIsWrongWithAnAddress) {
  EXPECT_EQ(refusal_of_source("mqtt://localhost/sensors/+/#"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost/$share/us/sensors/#?version=3.1.1"), "");
  EXPECT_EQ(refusal_of_source("mqtt://localhost"),
            "mqtt://localhost: names no topic: write mqtt://localhost:1883/sensors/kitchen");
  EXPECT_NE(refusal_of_source("mqtt://localhost/a#/b").find("is not a topic filter"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?client_id=").find("client_id is empty"), std::string::npos);
  EXPECT_NE(refusal_of_source("mqtt://localhost/a?version=4").find("version"), std::string::npos);
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/kitchen?retain=yes"), "");
  EXPECT_EQ(refusal_of_destination("mqtt://localhost/sensors/#"),
            "mqtt://localhost/sensors/#: must name a single topic: + and # are only for sources");
}

std::string encoded(std::initializer_list<core::Header> headers) {
  std::string buffer;
  for (const auto& header : headers) core::append_header(buffer, header);
  return buffer;
}

TEST(MqttProperties, KeepAMessageWhole) {
  const auto round_trips = [](const core::Record& record) {
    return PropertyReader().read(properties_of(record).value().get()) == record;
  };
  EXPECT_TRUE(round_trips({}));
  EXPECT_TRUE(round_trips({.key = "customer 7",
                           .content_type = "text/csv",
                           .headers = {encoded({{"trace", "17"}, {"trace", "Größe"}})}}));
  EXPECT_TRUE(round_trips({.headers = {encoded({{"key", "a header"}})}}));
}

TEST(MqttProperties, AreText) {
  for (auto* bytes : {"\xffx", "\0x", "\tx", "\xc2\x85"}) {
    const auto refused = properties_of({.headers = {encoded({{"photo", std::string_view(bytes, 2)}})}});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().message, "MQTT cannot carry \"photo\": headers, keys and types must be UTF-8 without "
                                       "control characters, and shorter than 64 KiB");
  }
}

}  // namespace
}  // namespace flexi::connectors::mqtt
