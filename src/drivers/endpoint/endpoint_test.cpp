// SPDX-License-Identifier: Apache-2.0
#include "drivers/endpoint/endpoint.hpp"

#include <gtest/gtest.h>

namespace flexi::drivers {
namespace {

TEST(Endpoint, IsReadAsPeopleWriteIt) {
  struct Row {
    const char* url;
    Endpoint endpoint;
  };
  const Row table[] = {
      {"kafka://one:9092,two/orders?group=erp",
       {.scheme = "kafka",
        .hosts = {"one:9092", "two"},
        .path = "orders",
        .options = {{"group", "erp"}},
        .name = "kafka://one:9092,two/orders"}},
      {"NATS://localhost", {.scheme = "nats", .hosts = {"localhost"}, .name = "nats://localhost"}},
      {"mqtt://me:p%40ss@host/sensors/+/#",
       {.scheme = "mqtt",
        .user = "me",
        .password = "p@ss",
        .hosts = {"host"},
        .path = "sensors/+/#",
        .name = "mqtt://host/sensors/+/#"}},
      {"file:to day.jsonl", {.scheme = "file", .path = "to day.jsonl", .name = "file:to day.jsonl"}},
      {"file:///tmp/a%3Fb", {.scheme = "file", .path = "/tmp/a?b", .name = "file:///tmp/a%3Fb"}},
      {"file:100%.txt", {.scheme = "file", .path = "100%.txt", .name = "file:100%.txt"}},
      {"cron:0 7 * * 1-5?zone=Europe/Berlin",
       {.scheme = "cron", .path = "0 7 * * 1-5", .options = {{"zone", "Europe/Berlin"}}, .name = "cron:0 7 * * 1-5"}},
      {"amqp://me:secret@host/erp?queue=orders&prefetch=5",
       {.scheme = "amqp",
        .user = "me",
        .password = "secret",
        .hosts = {"host"},
        .path = "erp",
        .options = {{"queue", "orders"}, {"prefetch", "5"}},
        .name = "amqp://host/erp?queue=orders"}},
      {"https://host/hook?key=secret#id=n",
       {.scheme = "https",
        .hosts = {"host"},
        .path = "hook",
        .options = {{"?key", "secret"}, {"id", "n"}},
        .name = "https://host/hook"}},
      {"-", {.scheme = "file", .path = "-", .name = "-"}}};
  for (auto& [url, wanted] : table) {
    auto read = Endpoint::parse(url);
    ASSERT_TRUE(read) << url << ": " << read.error().message;
    auto& got = read.value();
    EXPECT_EQ(std::tie(got.scheme, got.user, got.password, got.hosts, got.path, got.options, got.name),
              std::tie(wanted.scheme, wanted.user, wanted.password, wanted.hosts, wanted.path, wanted.options,
                       wanted.name))
        << url << ": " << got.name << " " << got.path;
  }
}

TEST(Endpoint, SaysWhatIsWrongAndNoPassword) {
  EXPECT_EQ(Endpoint::parse("orders.jsonl").error().message,
            "\"orders.jsonl\" is not an address such as kafka://host:9092/topic or file:orders.jsonl");
  const auto wrong = Endpoint::parse("nats://me:se/cret@host/x");
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().message.find("cret"), std::string::npos) << wrong.error().message;
}

TEST(Endpoint, HostsGetTheirPort) {
  EXPECT_EQ(Endpoint::parse("nats://one,[::1],two:1/x").value().hosts_or("localhost", 4222),
            (std::vector<std::string>{"one:4222", "[::1]:4222", "two:1"}));
  EXPECT_EQ(Endpoint::parse("nats:///x").value().hosts_or("localhost", 4222),
            std::vector<std::string>{"localhost:4222"});
}

TEST(Endpoint, OptionsAreReadLikeSettings) {
  std::chrono::milliseconds wait{1};
  std::int64_t count = 5;
  const auto read = [&](const char* url) {
    return Endpoint::parse(url).value().read_options([&](runtime::OptionVisitor& v) {
      v.field("max_wait", wait, "");
      v.field("count", count, "", {.least = 1, .most = 10});
    });
  };
  EXPECT_TRUE(read("x2://h/t?max_wait=5s&count=7"));
  EXPECT_EQ(wait, std::chrono::seconds(5));
  EXPECT_EQ(count, 7);
  EXPECT_EQ(read("x2://h/t?cuont=7").error().message,
            "x2://h/t: has no option \"cuont\": the options are max_wait, count; did you mean count?");
  EXPECT_EQ(read("x2://h/t?count=70").error().message, "x2://h/t: option count must be 1 to 10, not 70");
  EXPECT_FALSE(read("x2://h/t?count=x&count=5"));
}

TEST(Endpoint, ARepeatedOptionHasOneValueForEveryReader) {
  const std::pair<std::string, std::string> cases[] = {
      {"table=a&table=b", "b"}, {"table=a&table=", ""}, {"null=NA&null=-", "NA\n-"}, {"null=NA&null=", ""}};
  for (const auto& [query, expected] : cases) {
    const auto endpoint = Endpoint::parse("x2://h/t?" + query).value();
    const auto& name = endpoint.options.front().first;
    std::string described;
    ASSERT_TRUE(endpoint.read_options([&](runtime::OptionVisitor& v) { v.field(name, described, "An option"); }));
    EXPECT_EQ(described, expected) << query;
    EXPECT_EQ(endpoint.option(name), expected) << query;
  }
}

}  // namespace
}  // namespace flexi::drivers
