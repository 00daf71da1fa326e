// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/kafka.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "connectors/kafka/cluster.hpp"

namespace flexi::connectors::kafka {
namespace {

std::string setting(const std::string& url, std::string_view name, LoginOptions options = {}) {
  const auto address = address_of(Endpoint::parse(url).value(), options).value();
  const auto found = std::find_if(address.settings.begin(), address.settings.end(), [name](auto& one) { return one.first == name; });
  return found == address.settings.end() ? "" : found->second;
}

std::string refusal(const std::string& url) {
  const auto endpoint = Endpoint::parse(url).value();
  const auto source = make_source(endpoint);
  return source ? "" : source.error().message;
}

TEST(KafkaEndpoint, HasHostsWithPorts) {
  EXPECT_EQ(setting("kafka://one,two:9093,[::1]/orders", "bootstrap.servers"), "one:9092,two:9093,[::1]:9092");
  EXPECT_EQ(setting("kafka:///orders", "bootstrap.servers"), "localhost:9092");
}

TEST(KafkaEndpoint, LogsIn) {
  EXPECT_EQ(setting("kafka://one/orders", "security.protocol"), "plaintext");
  EXPECT_EQ(setting("kafkas://one/orders", "security.protocol"), "ssl");
  EXPECT_EQ(setting("kafkas://one/orders", "enable.ssl.certificate.verification"), "true");
  const std::string url = "kafkas://erp:pass%40word@one/orders";
  EXPECT_EQ(setting(url, "security.protocol"), "sasl_ssl");
  EXPECT_EQ(setting(url, "sasl.password"), "pass@word");
  EXPECT_EQ(setting(url, "sasl.mechanism"), "PLAIN");
  EXPECT_EQ(setting(url, "sasl.mechanism", {.sasl = "scram-sha-512"}), "SCRAM-SHA-512");
}

TEST(KafkaEndpoint, SaysWhatIsWrong) {
  EXPECT_EQ(refusal("kafka://one/orders?group=erp&begin=latest"), "");
  EXPECT_EQ(refusal("kafka://one"), "kafka://one: names no topic: write kafka://localhost:9092/orders");
  EXPECT_EQ(refusal("kafka://one/a/b"), "kafka://one/a/b: names no topic: write kafka://localhost:9092/orders");
  EXPECT_THAT(refusal("kafka://one/orders?sasl=gssapi"), testing::HasSubstr("plain, scram-sha-256 or scram-sha-512"));
  EXPECT_THAT(refusal("kafka://one/orders?ca_file=/ca.pem"), testing::HasSubstr("TLS"));
  EXPECT_THAT(make_destination(Endpoint::parse("kafka://one/orders?group=erp").value()).error().message, testing::HasSubstr("has no option \"group\""));
}

TEST(KafkaEndpoint, RefusesWhatCanNeverWork) {
  const Cluster cluster({.name = "kafka://one/orders", .topic = "orders"});
  using Kind = core::ErrorKind;
  const std::pair<rd_kafka_resp_err_t, Kind> kinds[] = {
      {RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, Kind::invalid_argument},
      {RD_KAFKA_RESP_ERR__AUTHENTICATION, Kind::permission_denied},
      {RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED, Kind::permission_denied},
      {RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, Kind::not_found},
      {RD_KAFKA_RESP_ERR__TRANSPORT, Kind::unavailable},
      {RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS, Kind::unavailable}};
  for (auto [code, kind] : kinds) EXPECT_EQ(cluster.error_of(code).kind, kind) << code;
}

}  // namespace
}  // namespace flexi::connectors::kafka
