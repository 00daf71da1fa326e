// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/gzip.hpp"

#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

using namespace std::string_literals;

TEST(Gzip, RoundTrips) {
  for (const auto& bytes : {""s, "a"s, std::string(100'000, 'z')})
    EXPECT_EQ(gunzip(gzip(bytes), 100'000).value(), bytes);
}

TEST(Gzip, ABombIsNotUnpacked) {
  const auto bomb = gzip(std::string(64 << 20, '\0'));
  ASSERT_LT(bomb.size(), 1u << 20);
  auto out = gunzip(bomb, 1 << 20);
  ASSERT_FALSE(out);
  EXPECT_EQ(out.error().kind, core::ErrorKind::overloaded);
  EXPECT_TRUE(gunzip(gzip(std::string(1 << 20, 'x')), 1 << 20));
  EXPECT_FALSE(gunzip(gzip(std::string((1 << 20) + 1, 'x')), 1 << 20));
}

TEST(Gzip, GarbageIsRefused) {
  const auto good = gzip(std::string(5000, 'x'));
  for (const auto& bad : {""s, "garbage"s, good.substr(0, good.size() - 1), good.substr(0, 12), good + "x"})
    EXPECT_FALSE(gunzip(bad, 1 << 20)) << bad.size();
}

TEST(Gzip, WhatHttpCallsDeflateIsUnpackedToo) {
  const auto zlib = "\x78\x9c\x4b\x04\x00\x00\x62\x00\x62"s;  // python3 -c 'import zlib; print(zlib.compress(b"a"))'
  EXPECT_EQ(gunzip(zlib, 10).value(), "a");
}

}  // namespace
}  // namespace flexi::runtime
