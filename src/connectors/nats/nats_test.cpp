// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/nats.hpp"

#include <gtest/gtest.h>

#include "connectors/nats/jetstream.hpp"
#include "connectors/nats/message.hpp"

namespace flexi::connectors::nats {
namespace {

std::string problem(auto make, std::string_view url) {
  auto made = make(drivers::Endpoint::parse(url).value());
  return made ? "" : made.error().message;
}

TEST(NatsEndpoint, WantsASubject) {
  for (auto* url : {"nats://one:4222,two/orders.new", "nats:orders", "nats://token@one/orders?stream=ORDERS",
                    "natss://me:secret@one/orders?verify=no"}) {
    EXPECT_EQ(problem(make_source, url), "") << url;
    EXPECT_EQ(problem(make_destination, url), "") << url;
  }
  for (auto* url :
       {"nats://one", "nats://one/a..b", "nats://one/.a", "nats://one/a.", "nats://one/a b", "nats://one/a.>.b"}) {
    EXPECT_NE(problem(make_source, url), "") << url;
    EXPECT_NE(problem(make_destination, url), "") << url;
  }
}

TEST(NatsEndpoint, OnlyASourceHasAPattern) {
  for (auto* url : {"nats://one/orders.*", "nats://one/orders.>"}) {
    EXPECT_EQ(problem(make_source, url), "") << url;
    EXPECT_EQ(problem(make_destination, url),
              std::string(url) + ": is a pattern: a destination must be one subject, without * and >");
  }
}

TEST(NatsEndpoint, OptionsAreChecked) {
  EXPECT_EQ(problem(make_source, "nats://one/a?group=erp&begin=latest"), "");
  for (auto* options : {"group=a.b", "begin=yesterday", "credentials_file=/nowhere",
                        "ca_file=/etc/ssl/certs/ca-certificates.crt", "durable=x", "stream=a b"})
    EXPECT_NE(problem(make_source, std::string("nats://one/a?") + options), "") << options;
}

std::string encoded(std::initializer_list<core::Header> headers) {
  std::string buffer;
  for (const auto& header : headers) core::append_header(buffer, header);
  return buffer;
}

TEST(NatsMessage, CarriesKeyTypeAndHeaders) {
  const auto headers = encoded({{"Trace", "18"}, {"Trace", "17"}, {"Unset", ""}, {"Where", "Köln"}}),
             with_id = encoded({{"Nats-Msg-Id", "order-17"}}) + headers;
  for (const auto* key : {"customer 7", " padded ", "\xff\r\n"}) {
    core::Record record{
        .value = std::string_view("a\0b", 3), .key = key, .content_type = "text/csv", .headers = {headers}};
    std::string block;
    ASSERT_TRUE(encode_headers(block, record, {"order-17"}));
    record.headers = {with_id};
    EXPECT_EQ(MessageDecoder("orders.*").decode({.headers = block, .payload = *record.value}), record);
  }
}

TEST(NatsMessage, HeadersAreUnfoldedAndSorted) {
  EXPECT_EQ(MessageDecoder("orders")
                .decode({.headers = "NATS/1.0\r\nB: one \r\n\t two\r\nA:1\r\n\r\n"})
                .headers.encoded,
            encoded({{"A", "1"}, {"B", "one two"}}));
}

TEST(NatsMessage, CommandsOfTheServerAreNotPassedOn) {
  std::string block;
  ASSERT_TRUE(encode_headers(block, {.headers = {encoded({{"Nats-Rollup", "all"}, {"nats-msg-id", "other"}})}},
                             {.id = "order-17", .expected_stream = "ORDERS"}));
  EXPECT_EQ(block, "NATS/1.0\r\nNats-Msg-Id: order-17\r\nNats-Expected-Stream: ORDERS\r\n\r\n");
}

TEST(NatsMessage, AHeaderThatWouldBreakTheMessageIsRefused) {
  const core::Header headers[] = {{"a b", "1"},
                                  {"a:", "1"},
                                  {"", "1"},
                                  {"ä", "1"},
                                  {"a", "1\r\nNats-Rollup: all"},
                                  {"a", std::string_view("1\0", 2)}};
  for (const auto& header : headers) {
    std::string block;
    const auto result = encode_headers(block, {.headers = {encoded({header})}}, {"order-17"});
    ASSERT_FALSE(result) << header.name;
    EXPECT_EQ(result.error().kind, core::ErrorKind::invalid_argument);
  }
}

TEST(NatsProtocol, ConsumesOnlyCompleteFrames) {
  constexpr std::string_view kMessage = "HMSG orders 7  16 20\r\nNATS/1.0 503\r\n\r\na\r\nb\r\n";
  Frame frame;
  for (std::size_t size = 0; size < kMessage.size(); ++size) {
    auto input = kMessage.substr(0, size);
    EXPECT_EQ(parse_frame(input, frame), Parse::incomplete) << size;
    EXPECT_EQ(input.size(), size);
  }
  auto input = kMessage;
  ASSERT_EQ(parse_frame(input, frame), Parse::complete);
  EXPECT_EQ(input, "");
  EXPECT_EQ(frame.subscription, 7U);
  EXPECT_EQ(frame.status(), "503");
  EXPECT_EQ(frame.payload, "a\r\nb");
}

TEST(NatsProtocol, RefusesOtherProtocols) {
  Frame frame;
  for (std::string_view input : {"220 mail\r\n", "\n", "MSG a\r\n", "MSG a 1 1\r\nabc", "HMSG a 1 2 1\r\na\r\n",
                                 "MSG a 1 18446744073709551615\r\nab"})
    EXPECT_EQ(parse_frame(input, frame), Parse::invalid) << input;
}

TEST(NatsProtocol, ReadsBothFormsOfAckSubjects) {
  for (const auto* reply : {"$JS.ACK.S.c.2.17.30.1797881797.5", "$JS.ACK._.hash.S.c.2.17.30.1797881797.5.random"}) {
    const auto delivery = DeliveryInfo::parse(reply).value();
    EXPECT_EQ((std::vector{delivery.deliveries, delivery.stream_sequence, delivery.consumer_sequence,
                           delivery.remaining}),
              (std::vector<std::uint64_t>{2, 17, 30, 5}));
  }
  EXPECT_FALSE(DeliveryInfo::parse("_INBOX.1"));
}

TEST(NatsProtocol, ComparesWildcards) {
  for (const auto* filter : {"a.*", "a.>", ">"}) EXPECT_TRUE(subject_covers(filter, "a.*")) << filter;
  for (const auto* subject : {"a", "a.>", "a.b.c", "*.b"}) EXPECT_FALSE(subject_covers("a.*", subject)) << subject;
}

TEST(JetStream, ClassifiesAcknowledgements) {
  const auto parse = [](std::string_view json) { return parse_publish_ack({.payload = json}, "nats://one/a"); };
  EXPECT_EQ(parse(R"({"stream":"S", "seq":17})").value().sequence, 17U);
  EXPECT_TRUE(parse(R"({"stream":"S", "seq":17,"duplicate": true})").value().duplicate);
  EXPECT_EQ(parse(R"({"error":{"code":400,"err_code":10054},"stream":"S","seq":0})").error().kind,
            core::ErrorKind::invalid_argument);
  for (const auto* reply : {R"({"error":{"code":400,"err_code":10060},"stream":"S","seq":0})", "{}", "thanks"})
    EXPECT_EQ(parse(reply).error().kind, core::ErrorKind::unavailable) << reply;
}

}  // namespace
}  // namespace flexi::connectors::nats
