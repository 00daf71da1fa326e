// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/redis.hpp"

#include <gtest/gtest.h>

#include "connectors/redis/fields.hpp"
#include "connectors/redis/libhiredis.hpp"
#include "connectors/redis/session.hpp"

namespace flexi::connectors::redis {
namespace {

std::string refusal(std::string_view url) {
  const auto endpoint = Endpoint::parse(url).value();
  const auto source = make_source(endpoint);
  return source ? "" : source.error().message;
}

TEST(RedisEndpoint, SaysWhatIsWrongWithAnAddress) {
  EXPECT_EQ(refusal("redis://cache/orders?group=erp&claim_after=5m"), "");
  EXPECT_EQ(refusal("redis:///orders"), "");
  EXPECT_EQ(refusal("redis://cache"), "redis://cache: names no stream: write redis://localhost:6379/orders");
  EXPECT_EQ(refusal("redis://cache:port/orders").find("redis://cache:port/orders: "), 0U);
  EXPECT_EQ(refusal("redis://cache/orders?ca_file=ca.pem"), "redis://cache/orders: options of TLS want the scheme that is over TLS");
  EXPECT_NE(refusal("rediss://cache/orders?ca_file=/no/such.pem").find("/no/such.pem"), std::string::npos);
  EXPECT_NE(refusal("redis://cache/orders?field=key").find("option field can't be key"), std::string::npos);
  EXPECT_NE(refusal("redis://cache/orders?grup=erp").find("has no option \"grup\": there are field, "), std::string::npos);
}

Content there_and_back(const Content& content) { return content_of(fields_of(content, "data"), "data"); }

TEST(RedisFields, KeepAMessageWhole) {
  const Content whole{.bytes = std::string("\0\xff", 2), .type = "image/png", .key = "customer 7", .headers = {{"trace", "17"}, {"trace", "18"}}};
  EXPECT_EQ(there_and_back(whole), whole);
  const Content alike{.bytes = "{}", .headers = {{"key", "a header"}, {"data", "another"}, {"type", "a third"}}};
  EXPECT_EQ(there_and_back(alike), alike);
  EXPECT_EQ(fields_of({.bytes = "{}"}, "data"), (std::vector<Field>{{"data", "{}"}}));
}

TEST(RedisFields, OfOthersAreAnObject) {
  const std::vector<Field> fields{{"customer", "7"}, {"photo", "\xff"}, {"key", "a \"field\""}};
  EXPECT_EQ(content_of(fields, "data").bytes, R"({"customer":"7","photo":{"base64":"/w=="},"key":"a \"field\""})");
  EXPECT_EQ(content_of(fields, "customer").bytes, "7");
}

TEST(RedisDestination, KnowsAMessageByActionAndId) {
  EXPECT_EQ(known_key("orders", "import@redis://cache/orders", "17"), "flexiconnect:{orders}:import:17");
  EXPECT_EQ(known_key("{shop}:orders", "import", "17"), "flexiconnect:{shop}:orders:import:17");
}

TEST(RedisSession, KnowsWhatAnErrorMeans) {
  Session session({.name = "redis://cache/orders", .hosts = {"one:6379", "two:6379"}});
  const auto kind_of = [&session](std::string text) {
    redisReply reply{};
    reply.type = REDIS_REPLY_ERROR, reply.str = text.data(), reply.len = text.size();
    return session.error_of(reply)->kind;
  };
  using core::ErrorKind;
  EXPECT_EQ(kind_of("OOM command not allowed when used memory > 'maxmemory'."), ErrorKind::unavailable);
  EXPECT_EQ(kind_of("ERR Error running script (call to f_17): @user_script:3: @user_script: 3: -READONLY You can't write against a read only replica."),
            ErrorKind::unavailable);
  EXPECT_EQ(kind_of("WRONGPASS invalid username-password pair or user is disabled."), ErrorKind::permission_denied);
  EXPECT_EQ(kind_of("WRONGTYPE Operation against a key holding the wrong kind of value"), ErrorKind::invalid_argument);
  EXPECT_EQ(kind_of("NOGROUP No such key 'orders' or consumer group 'us'"), ErrorKind::not_found);
  EXPECT_EQ(kind_of("MOVED 3999 three:6379"), ErrorKind::unavailable);
  EXPECT_EQ(session.server().hosts.back(), "three:6379");
  EXPECT_EQ(kind_of("MOVED 3999 nowhere:port"), ErrorKind::unavailable);
  EXPECT_EQ(session.server().hosts.size(), 3U);
}

}  // namespace
}  // namespace flexi::connectors::redis
