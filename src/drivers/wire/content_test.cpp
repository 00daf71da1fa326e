// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/content.hpp"

#include <gtest/gtest.h>

namespace flexi::drivers::wire {
namespace {

TEST(Content, JsonAloneStaysAsItIs) {
  for (auto* text : {R"({"a": 1.0,  "b":[12345678901234567890123]})", "17", "\"text\"", " {} "})
    EXPECT_EQ(payload_of({.bytes = text}).text, text);
  EXPECT_EQ(payload_of({.bytes = "{}", .type = "application/json; charset=utf-8"}).text, "{}");
}

TEST(Content, ComesBackWhole) {
  const std::string all_bytes = [] {
    std::string bytes;
    for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
    return bytes;
  }();
  const Content table[] = {
      {.bytes = "plain text\n\"quoted\""},
      {.bytes = ""},
      {.bytes = all_bytes},
      {.bytes = R"({"n": 1.000, "big": 123456789012345678901234567890})", .key = "one"},
      {.bytes = "null", .key = "one"},
      {.bytes = "a;b",
       .type = "text/csv",
       .key = all_bytes,
       .headers = {{"trace", "1"}, {"trace", "2"}, {"raw", "\xff"}}},
      {.bytes = R"({"$message":{"json":1}})"},
      {.bytes = R"({"a":"$message"})"}};
  for (auto& content : table) {
    const auto payload = payload_of(content);
    auto read = content_of(payload);
    ASSERT_TRUE(read) << payload.text << ": " << read.error().message;
    EXPECT_EQ(read.value(), content) << payload.text;
    EXPECT_EQ(key_of(payload), content.key);
  }
}

TEST(Content, WhatIsWrongIsNamed) {
  const std::pair<const char*, const char*> table[] = {
      {R"({"$message":{}})", "$message requires exactly one of json, text and base64"},
      {R"({"$message":{"text":"a","json":1}})", "$message requires exactly one of json, text and base64"},
      {R"({"$message":{"base64":"§"}})", "$message.base64 must be base64"},
      {R"({"$message":{"text":"a","headers":{"a":1}}})", "$message.headers.a must be a string, or {\"base64\":\"…\"}"},
      {R"({"$message":{"text":"a","kee":1}})",
       "$message.kee is unknown: the fields are key, type, headers, and one of json, text, base64"}};
  for (auto& [text, message] : table) {
    auto read = content_of({text});
    ASSERT_FALSE(read) << text;
    EXPECT_EQ(read.error().message, message);
  }
  EXPECT_FALSE(content_of(payload_of({.bytes = "1", .headers = Content::Headers(65, {"a", "b"})})));
}

TEST(Content, HasATypeOfItsOwnOrOneThatFits) {
  EXPECT_EQ(type_of({.bytes = "{}"}), "application/json");
  EXPECT_EQ(type_of({.bytes = "hello"}), "text/plain; charset=utf-8");
  EXPECT_EQ(type_of({.bytes = "\xff"}), "application/octet-stream");
  EXPECT_EQ(type_of({.bytes = "a;b", .type = "text/csv"}), "text/csv");
}

}  // namespace
}  // namespace flexi::drivers::wire
