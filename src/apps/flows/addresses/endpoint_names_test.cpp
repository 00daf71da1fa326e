// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/endpoint_names.hpp"

#include <gtest/gtest.h>

#include <filesystem>

namespace flexi::apps {
namespace {

TEST(EndpointNames, CanonicalAddressesAreAStoredFormat) {
  const std::pair<std::string, std::string> cases[] = {
      {"file:a/../out.jsonl?format=csv", "file:" + (std::filesystem::current_path() / "out.jsonl").string()},
      {"file:///var//log/./a%20b", "file:/var/log/a b"},
      {"-", "file:-"},
      {"rediss://me:secret@Cache:6379/orders?database=0&group=g&id=k", "redis://cache/orders"},
      {"redis://cache:16379/orders?database=2", "redis://cache:16379/orders?database=2"},
      {"kafkas://two,one:9092/Orders", "kafka://one,two/Orders"},
      {"amqps://rabbit:5671/%2F?key=new&exchange=erp", "amqp://rabbit/?exchange=erp&key=new"},
      {"amqp://rabbit?queue=orders&prefetch=5", "amqp://rabbit/?queue=orders"},
      {"postgresql://db:5432/shop/orders?cursor=id&poll=1s", "postgres://db/shop/orders"},
      {"postgres://db/shop/orders?cursor=serial", "postgres://db/shop/orders?cursor=serial"},
      {"nats://[::1]:4222/orders?stream=ORDERS", "nats://[::1]/orders"},
      {"cron:0 7 * * *?zone=Europe/Berlin", "cron:0 7 * * *?zone=Europe/Berlin"},
      {"https://erp:443/in", "http://erp/in"},
      {"http://erp/in?tenant=a&b=1", "http://erp/in?db5cc1ae194c1ca5"},
      {"http://erp/in?b=1&tenant=a", "http://erp/in?db5cc1ae194c1ca5"},
      {"erp", "erp"},
  };
  for (auto& [url, address] : cases) EXPECT_EQ(canonical_address(url), address) << url;
}

TEST(EndpointNames, OnlyCollidingLabelsGetASuffixWhateverTheirOrder) {
  const runtime::NamedAddress a{"http://erp/in?tenant=a"}, b{"http://erp/in?tenant=b"},
      named{"http://erp/in?tenant=c", "erp"};
  const auto first = identities_of("orders", {a, b, named}), second = identities_of("orders", {b, a});
  EXPECT_EQ(first[0], second[1]);
  EXPECT_EQ(first[1], second[0]);
  EXPECT_NE(first[0].label, first[1].label);
  EXPECT_EQ(first[0].base, first[1].base);
  EXPECT_EQ(first[2].label, "orders@erp");
  for (auto& identity : first) EXPECT_EQ(identity.plain_label, "orders@http://erp/in");
  EXPECT_EQ(identities_of("orders", {a, named})[0].label, "orders@http://erp/in");
}

TEST(EndpointNames, LabelsKeepTheirReleasedQueueNames) {
  EXPECT_EQ(delivery_name("orders", "file:*#"), "orders@file:%2A%23");
  const auto url = "file:" + std::string(200, 'x'), whole = "orders@" + url;
  EXPECT_EQ(delivery_name("orders", url),
            whole.substr(0, 160) + "~" + std::to_string(std::hash<std::string>()(whole) % 1'000'000'000));
}

}  // namespace
}  // namespace flexi::apps
