// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

#include <gtest/gtest.h>

#include "connectors/redis/append_command.hpp"
#include "connectors/redis/fields.hpp"
#include "connectors/redis/session.hpp"

namespace flexi::connectors::redis {
namespace {

std::string refusal(std::string_view url) {
  const auto endpoint = drivers::Endpoint::parse(url).value();
  const auto source = make_source(endpoint);
  return source ? "" : source.error().message;
}

TEST(RedisEndpoint, SaysWhatIsWrongWithAnAddress) {
  EXPECT_EQ(refusal("redis://cache/orders?group=erp&claim_after=5m"), "");
  EXPECT_EQ(refusal("redis:///orders"), "");
  EXPECT_EQ(refusal("redis://cache"), "redis://cache: names no stream: write redis://localhost:6379/orders");
  EXPECT_EQ(refusal("redis://cache:port/orders").find("redis://cache:port/orders: "), 0U);
  EXPECT_EQ(refusal("redis://cache/orders?ca_file=ca.pem"), "redis://cache/orders: TLS options require the TLS scheme");
  EXPECT_NE(refusal("rediss://cache/orders?ca_file=/no/such.pem").find("/no/such.pem"), std::string::npos);
  EXPECT_NE(refusal("redis://cache/orders?field=key").find("option field can't be key"), std::string::npos);
  EXPECT_NE(refusal("redis://cache/orders?grup=erp").find("has no option \"grup\": the options are field, "),
            std::string::npos);
}

std::string encoded(std::initializer_list<core::Header> headers) {
  std::string buffer;
  for (const auto& header : headers) core::append_header(buffer, header);
  return buffer;
}

bool round_trips(const core::Record& record) {
  std::string fields, entry, buffer;
  append_word(fields, "data");
  append_word_count(entry, 1 + append_fields(fields, record));
  std::string_view input = entry += fields;
  Tokens tokens;
  return parse_reply(input, Extent::value, tokens) == Parse::complete &&
         record_of(Reply(tokens).subspan(1), "data", buffer) == record;
}

TEST(RedisFields, KeepAMessageWhole) {
  const std::string_view binary("\0\xff", 2);
  EXPECT_TRUE(round_trips({.value = binary,
                           .key = "customer 7",
                           .content_type = "image/png",
                           .headers = {encoded({{"trace", "17"}, {"trace", "18"}})}}));
  EXPECT_TRUE(round_trips({.value = "{}",
                           .headers = {encoded({{"key", "a header"}, {"data", "another"}, {"type", "a third"}})}}));
  std::string fields;
  EXPECT_EQ(append_fields(fields, {.value = "{}"}), 1U);
}

TEST(RedisFields, OfOthersAreAnObject) {
  Tokens fields;
  for (const auto* text : {"customer", "7", "photo", "\xff", "key", "a \"field\""})
    fields.push_back({Token::Type::string, text});
  std::string buffer;
  EXPECT_EQ(record_of(fields, "data", buffer).value,
            R"({"customer":"7","photo":{"base64":"/w=="},"key":"a \"field\""})");
  EXPECT_EQ(record_of(fields, "customer", buffer).value, "7");
}

TEST(RedisDestination, KnowsAMessageByActionAndId) {
  EXPECT_EQ(key_prefix("orders", "import@redis://cache/orders"), "flexiconnect:{orders}:import");
  EXPECT_EQ(key_prefix("{shop}:orders", "import"), "flexiconnect:{shop}:orders:import");
  core::Outgoing records[] = {{.id = "17", .by_id = true}};
  std::string command;
  AppendCommand({.stream = "orders", .value_field = "data"})
      .encode(command, {.records = records, .action = "import"}, records);
  EXPECT_NE(command.find("\r\nflexiconnect:{orders}:import:17\r\n"), command.npos);
}

TEST(Resp, ConsumesOnlyCompleteValues) {
  constexpr std::string_view kReply = "*3\r\n*2\r\n$4\r\na\r\nb\r\n$-1\r\n:17\r\n-ERR no\r\n";
  Tokens tokens;
  for (std::size_t size = 0; size < kReply.size(); ++size) {
    auto input = kReply.substr(0, size);
    EXPECT_EQ(parse_reply(input, Extent::value, tokens), Parse::incomplete) << size;
    EXPECT_EQ(input.size(), size);
  }
  auto input = kReply;
  ASSERT_EQ(parse_reply(input, Extent::header, tokens), Parse::complete);
  EXPECT_EQ(tokens.at(0).elements, 3U);
  ASSERT_EQ(parse_reply(input, Extent::value, tokens), Parse::complete);
  EXPECT_EQ(tokens.at(1).text, "a\r\nb");
  EXPECT_EQ(tokens.at(2).type, Token::Type::nil);
  EXPECT_EQ(input, ":17\r\n-ERR no\r\n");
}

TEST(Resp, RefusesOtherProtocols) {
  Tokens tokens;
  for (std::string_view input :
       {"HTTP/1.1 400\r\n", "\r\n", "+OK\n", "$-2\r\n", "$1\r\nabc", "$18446744073709551615\r\nab", "*x\r\n"})
    EXPECT_EQ(parse_reply(input, Extent::value, tokens), Parse::invalid) << input;
}

TEST(RedisSession, KnowsWhatAnErrorMeans) {
  Session session({.name = "redis://cache/orders", .hosts = {"one:6379", "two:6379"}});
  const auto kind_of = [&session](std::string_view reply) { return session.classify(reply).kind; };
  using core::ErrorKind;
  EXPECT_EQ(kind_of("OOM command not allowed when used memory > 'maxmemory'."), ErrorKind::unavailable);
  EXPECT_EQ(kind_of("ERR Error running script (call to f_17): @user_script:3: @user_script: 3: -READONLY You can't "
                    "write against a read only replica."),
            ErrorKind::unavailable);
  EXPECT_EQ(kind_of("WRONGPASS invalid username-password pair or user is disabled."), ErrorKind::permission_denied);
  EXPECT_NE(session.classify("ERR The user executing the script can't run this command")
                .message.find("lists the commands"),
            std::string::npos);
  EXPECT_EQ(kind_of("WRONGTYPE Operation against a key holding the wrong kind of value"), ErrorKind::invalid_argument);
  EXPECT_EQ(kind_of("NOGROUP No such key 'orders' or consumer group 'us'"), ErrorKind::not_found);
  EXPECT_EQ(kind_of("ASK 3999 four:6379"), ErrorKind::unavailable);
  EXPECT_EQ(kind_of("MOVED 3999 three:6379"), ErrorKind::unavailable);
  EXPECT_EQ(session.server().hosts.back(), "three:6379");
  EXPECT_EQ(kind_of("MOVED 3999 nowhere:port"), ErrorKind::unavailable);
  EXPECT_EQ(session.server().hosts.size(), 3U);
}

}  // namespace
}  // namespace flexi::connectors::redis
