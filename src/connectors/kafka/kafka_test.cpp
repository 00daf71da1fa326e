// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/kafka.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/kafka/recovery.hpp"

namespace flexi::connectors::kafka {
namespace {

using drivers::Endpoint;

std::string setting(const std::string& url, const std::string& name) {
  return Address::parse(Endpoint::parse(url).value(), [](runtime::OptionVisitor&) {}).value().properties[name];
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
  EXPECT_EQ(setting(url + "?sasl=scram-sha-512", "sasl.mechanism"), "SCRAM-SHA-512");
}

TEST(KafkaEndpoint, SaysWhatIsWrong) {
  EXPECT_EQ(refusal("kafka://one/orders?group=erp&begin=latest"), "");
  EXPECT_EQ(refusal("kafka://one"), "kafka://one: names no topic: write kafka://localhost:9092/orders");
  EXPECT_EQ(refusal("kafka://one/a/b"), "kafka://one/a/b: names no topic: write kafka://localhost:9092/orders");
  EXPECT_THAT(refusal("kafka://one/orders?sasl=gssapi"), testing::HasSubstr("plain, scram-sha-256 or scram-sha-512"));
  EXPECT_THAT(refusal("kafka://one/orders?ca_file=/ca.pem"), testing::HasSubstr("TLS"));
  EXPECT_THAT(make_destination(Endpoint::parse("kafka://one/orders?group=erp").value()).error().message,
              testing::HasSubstr("has no option \"group\""));
}

TEST(KafkaEndpoint, RefusesWhatCanNeverWork) {
  const Client client({.name = "kafka://one/orders", .topic = "orders"});
  using Kind = core::ErrorKind;
  const std::pair<rd_kafka_resp_err_t, Kind> kinds[] = {
      {RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, Kind::invalid_argument},
      {RD_KAFKA_RESP_ERR__AUTHENTICATION, Kind::permission_denied},
      {RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED, Kind::permission_denied},
      {RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, Kind::not_found},
      {RD_KAFKA_RESP_ERR__TRANSPORT, Kind::unavailable},
      {RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS, Kind::unavailable}};
  for (auto [code, kind] : kinds) EXPECT_EQ(client.error_of(code).kind, kind) << code;
}

TEST(KafkaEndpoint, PassesPropertiesThroughUnlessTheyBreakAGuarantee) {
  EXPECT_EQ(setting("kafka://one/orders?rdkafka.client.id=erp", "client.id"), "erp");
  EXPECT_EQ(setting("kafkas://one/orders?sasl=oauthbearer", "security.protocol"), "sasl_ssl");
  for (const std::string property :
       {"acks=1", "topic.request.required.acks=0", "enable.auto.commit=true", "group.id=erp"})
    EXPECT_THAT(refusal("kafka://one/orders?rdkafka." + property), testing::HasSubstr("cannot be set"));
  EXPECT_THAT(refusal("kafka://one/orders?rdkafka.partition.assignment.strategy=cooperative-sticky"),
              testing::HasSubstr("range or roundrobin"));
  EXPECT_THAT(refusal("kafka://one/orders?rdkafka.lingr.ms=5"), testing::HasSubstr("lingr.ms"));
}

TEST(KafkaRecovery, CheckpointFormat) {
  const Offsets offsets{{0, 5'000'000'000}, {12, 0}};
  EXPECT_EQ(format_checkpoint(offsets), "0:5000000000 12:0");
  EXPECT_EQ(parse_checkpoint("0:5000000000 12:0"), offsets);
  for (const auto* text : {"", "0", "0:1 1:", "0-1", "0:1 x"}) EXPECT_FALSE(parse_checkpoint(text)) << text;
}

TEST(KafkaRecovery, CheckpointFormatOfATemplate) {
  constexpr std::string_view kStored = "orders.de 0:17 1:4\norders.fr 0:0\n";
  const auto destination =
      make_templated_destination(drivers::Endpoint::parse("kafka://one/orders.x").value(), {{"orders.", ""}});
  ASSERT_TRUE(destination.value()->resume(kStored));
  EXPECT_EQ(destination.value()->checkpoint(), kStored);
}

TEST(KafkaRecovery, HoldsTheCheckpointUntilAnInterruptedBatchHasPassed) {
  const Offsets before{{0, 10}}, after{{0, 20}};
  std::vector<core::Outgoing> half_batch(kMaxBatchRecords / 2);
  Recovery recovery;
  recovery.resume(before);
  recovery.on_delivered(half_batch, after);
  EXPECT_EQ(recovery.checkpoint(), before);
  recovery.on_delivered(half_batch, after);
  EXPECT_EQ(recovery.checkpoint(), after);

  recovery.resume(before);
  half_batch.back().accepted_at = std::chrono::system_clock::now() + std::chrono::seconds(1);
  recovery.on_delivered(half_batch, after);
  EXPECT_EQ(recovery.checkpoint(), after);
}

TEST(KafkaRecovery, ShortPartitionsLeaveTheirShareOfAScan) {
  const Offsets starts{{0, 0}, {1, 5}, {2, 0}}, ends{{0, 1000}, {1, 5}, {2, 10}};
  EXPECT_EQ(limit_to_newest(starts, ends, 100), (Offsets{{0, 910}, {1, 5}, {2, 0}}));
  EXPECT_EQ(limit_to_newest(starts, ends, 1010), starts);
}

}  // namespace
}  // namespace flexi::connectors::kafka
