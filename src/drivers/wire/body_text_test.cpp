// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/body_text.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/text/gzip.hpp"

namespace flexi::drivers::wire {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

constexpr std::size_t kMaxBytes = 1000;

std::string read(std::string_view body, std::string_view type = "application/json", std::string_view encoding = "") {
  std::string buffer;
  auto text = body_text(body, type, encoding, kMaxBytes, buffer);
  return text ? std::string(text.value()) : "refused: " + text.error().message;
}

const std::string kJson = "{\"name\":\"Zo\xc3\xab \xe2\x82\xac\"}";

TEST(BodyText, PlainJsonIsNotCopied) {
  std::string buffer;
  EXPECT_EQ(body_text(kJson, "application/json", "", kMaxBytes, buffer).value().data(), kJson.data());
  EXPECT_EQ(buffer, "");
}

TEST(BodyText, AByteOrderMarkIsNoPartOfTheText) {
  EXPECT_EQ(read("\xef\xbb\xbf" + kJson), kJson);
  EXPECT_EQ(read("\xef\xbb\xbf"), "\xef\xbb\xbf") << "nothing stands behind it";
}

TEST(BodyText, Utf16IsSeenByItsBytes) {
  const auto little = "{\0\"\0n\0\"\0:\0\"\0\xac\x20\"\0}\0"s, big = "\0{\0\"\0n\0\"\0:\0\"\x20\xac\0\"\0}"s;
  for (auto& body : {"\xff\xfe"s + little, little, "\xfe\xff"s + big, big})
    EXPECT_EQ(read(body), "{\"n\":\"\xe2\x82\xac\"}");
  EXPECT_EQ(read("\xff\xfe"), "\xff\xfe");
}

TEST(BodyText, WhatIsPackedIsUnpackedWhateverIsSaidOfIt) {
  for (auto encoding : {"gzip", "x-gzip", "", "identity"})
    EXPECT_EQ(read(runtime::gzip(kJson), "", encoding), kJson) << encoding;
  EXPECT_EQ(read(runtime::gzip("\xef\xbb\xbf" + kJson)), kJson);
  EXPECT_EQ(read(kJson, "", "gzip"), kJson) << "a proxy unpacked it and left the header";
}

TEST(BodyText, TheLimitHoldsForTheText) {
  EXPECT_EQ(read(runtime::gzip(std::string(kMaxBytes, ' '))).size(), kMaxBytes);
  EXPECT_THAT(read(runtime::gzip(std::string(kMaxBytes + 1, ' '))), HasSubstr("at most 1000 bytes"));
  EXPECT_THAT(read(std::string(kMaxBytes, '\xe4'), "text/plain; charset=latin1"), HasSubstr("at most 1000 bytes"));
  EXPECT_THAT(read(runtime::gzip(kJson).substr(0, 15)), HasSubstr("damaged"));
}

TEST(BodyText, ADeclaredCharsetHolds) {
  EXPECT_EQ(read("\"\xe4\"", "text/plain; Charset=\"ISO-8859-1\"; x=y"), "\"\xc3\xa4\"");
  EXPECT_EQ(read("\"\x80\"", "application/json;charset=Windows-1252"), "\"\xe2\x82\xac\"");
  EXPECT_EQ(read("\"\xd2\xbb\"", "application/json;charset=GBK"), "\"\xe4\xb8\x80\"") << "it happens to be UTF-8, too";
  EXPECT_EQ(read("\"\xe4\"", "application/json", "latin1"), "\"\xc3\xa4\"") << "as clients of RabbitMQ say it";
  EXPECT_THAT(read("\"\xff\xff\"", "text/plain;charset=gbk"), HasSubstr("not valid gbk"));
}

TEST(BodyText, WhatIsNotKnownIsNamed) {
  EXPECT_THAT(read("\x0b\x02\x80\xff", "", "br"), HasSubstr("not supported (br)"));
  EXPECT_THAT(read("\"\xe4\"", "text/plain; charset=us-ascii"), HasSubstr("not supported (us-ascii)"));
  EXPECT_EQ(read("\"\xe4\""), "\"\xe4\"") << "what claims nothing is judged as JSON";
}

TEST(BodyText, AWrongWordAboutUtf8DoesNoHarm) {
  for (auto type : {"application/json; charset=iso-8859-1", "text/plain; charset=utf-8", "text/plain; charset=utf-16",
                    "x; charset=", "x; charset=no such", "x; charset=UTF-8//IGNORE"})
    for (auto encoding : {"", "utf-8", "binary", "br"})
      EXPECT_EQ(read(kJson, type, encoding), kJson) << type << " " << encoding;
}

}  // namespace
}  // namespace flexi::drivers::wire
