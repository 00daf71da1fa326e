// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "runtime/config/references.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::runtime {
namespace {

TEST(Url, IsSplitLeniently) {
  const auto parts = split_url("mqtt://me:a:b@one:1,[::1]/a b/#?to=x@y/z?");
  EXPECT_EQ(parts.user, "me");
  EXPECT_EQ(parts.password, "a:b");
  EXPECT_EQ(parts.origin_without_login(), "mqtt://one:1,[::1]");
  EXPECT_EQ(parts.path, "/a b/#");
  EXPECT_EQ(parts.query, "to=x@y/z?");
  EXPECT_EQ(split_url("file:a://b").path, "a://b");
  EXPECT_EQ(split_url("//a:b?c").path, "//a:b");
  EXPECT_EQ(split_url("http://host?a").request_target(), "/?a");
  EXPECT_EQ(split_unexpanded_url("redis://${file:/a}:${file:/b?}@host/c").password, "${file:/b?}");
}

TEST(Url, AnOptionMayBeAUrl) {
  EXPECT_EQ(name_of_address("mail:?subject=https://shop.test/"), "mail:");
  EXPECT_EQ(name_of_address("${API}/in?back=https://me@shop.test/"), "${API}/in");
}

TEST(Url, HostsAndPorts) {
  EXPECT_EQ(split_host_port("[::1]:80").host, "::1");
  EXPECT_EQ(split_host_port("[::1]:80").port, "80");
  EXPECT_FALSE(split_host_port("[::1]").port);
  EXPECT_EQ(join_host_port("::1", 80), "[::1]:80");
  EXPECT_EQ(parse_port("65535"), 65535);
  for (const char* wrong : {"", "65536", "-1", "80x"}) EXPECT_FALSE(parse_port(wrong)) << wrong;
}

TEST(Url, EveryByteSurvivesPercentCoding) {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  constexpr std::size_t kUnreservedCount = 66;
  EXPECT_EQ(percent_encode(bytes).size(), 3 * bytes.size() - 2 * kUnreservedCount);
  EXPECT_EQ(form_decode(percent_encode(bytes)), bytes);
  EXPECT_EQ(percent_encode("a/ü ~", "/"), "a/%C3%BC%20~");
}

TEST(Url, BrokenEscapesStay) {
  EXPECT_EQ(percent_decode("%%41+%zz%2f%2"), "%A+%zz/%2");
  EXPECT_EQ(form_decode("+%2B%"), " +%");
  EXPECT_TRUE(has_broken_escape("%41%4"));
  EXPECT_FALSE(has_broken_escape("%25"));
}

TEST(Url, ChangesOnlyItsParameter) {
  EXPECT_EQ(with_parameter("/?per_page=1&page=&x=%2f", "page", "a+/="), "/?per_page=1&page=a%2B%2F%3D&x=%2f");
  EXPECT_EQ(with_parameter("/?page[n]=1", "page[n]", "2"), "/?page[n]=2");
  EXPECT_EQ(with_parameter("/?page%5bn%5d=1", "page[n]", "2"), "/?page%5bn%5d=2");
  EXPECT_EQ(with_parameter("/", "page[n]", "2"), "/?page%5Bn%5D=2");
}

}  // namespace
}  // namespace flexi::runtime
