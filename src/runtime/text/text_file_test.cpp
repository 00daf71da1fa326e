// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/text_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/support/folder_test.hpp"

namespace flexi::runtime {
namespace {

using testing::HasSubstr;

std::string utf16(std::u16string_view text, Encoding encoding) {
  std::string bytes;
  for (char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8), low = static_cast<char>(unit & 0xff);
    bytes += encoding == Encoding::utf16_le ? std::string{low, high} : std::string{high, low};
  }
  return bytes;
}

class TextFile : public tests::FolderTest {
 protected:
  TextFile() { file_ = folder_ + "/saved"; }
  void put(const std::string& bytes) const { std::ofstream(file_, std::ios::binary) << bytes; }

  std::string file_;
};

TEST_F(TextFile, IsTheSameHoweverAnEditorSavedIt) {
  const std::string text = "naïve 🦀\nsecond";
  const std::u16string wide = u"naïve 🦀\nsecond";
  for (auto& bytes : {text, "\xEF\xBB\xBF" + text, "\xFF\xFE" + utf16(wide, Encoding::utf16_le),
                      "\xFE\xFF" + utf16(wide, Encoding::utf16_be), utf16(wide, Encoding::utf16_le),
                      utf16(wide, Encoding::utf16_be)}) {
    put(bytes);
    const auto read = read_text_file(file_, 1000);
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read.value(), text);
  }
}

TEST_F(TextFile, LinesMayEndInCarriageReturnsAlone) {
  EXPECT_EQ(decode_text("a\rb\r").value(), "a\nb\n");
  EXPECT_EQ(decode_text("a\r\nb\r").value(), "a\r\nb\r");
}

TEST_F(TextFile, WhatIsNoTextIsNamedByItsPlace) {
  put("first\nna\xEFve");
  EXPECT_THAT(read_text_file(file_, 1000).error().message,
              HasSubstr("/saved, line 2, column 3: the byte 0xEF is not valid UTF-8"));
  EXPECT_EQ(read_text_file(file_, 1000, OtherBytes::keep).value(), "first\nna\xEFve");
  put("\xFF\xFE" + utf16(u"ab", Encoding::utf16_le) + std::string("\x00\xDC", 2));
  EXPECT_THAT(read_text_file(file_, 1000).error().message,
              HasSubstr("line 1, column 3: the text is UTF-16 up to here"));
  put("12345");
  EXPECT_THAT(read_text_file(file_, 4).error().message, HasSubstr("larger than 4 bytes"));
  EXPECT_THAT(read_text_file(folder_, 4).error().message, HasSubstr("can't be read: Is a directory"));
  EXPECT_THAT(read_text_file(folder_ + "/none", 4).error().message, HasSubstr("can't be read: No such file"));
}

TEST_F(TextFile, ASecretIsWhatWasMeant) {
  for (auto& bytes : {std::string("pa ss"), std::string("pa ss\n"), std::string("pa ss \t\r\n\r\n"),
                      std::string("\xEF\xBB\xBFpa ss\r\n"), std::string("\npa ss"),
                      "\xFF\xFE" + utf16(u"pa ss\r\n", Encoding::utf16_le)}) {
    put(bytes);
    EXPECT_EQ(read_secret_file(file_).value(), "pa ss") << bytes;
  }
  for (const char* nothing : {"", "\n", " \r\n", "\xEF\xBB\xBF"}) {
    put(nothing);
    EXPECT_THAT(read_secret_file(file_).error().message, HasSubstr("/saved is empty"));
  }
}

TEST_F(TextFile, RandomBytesStayAsTheyAre) {
  for (const auto& key : {std::string("\xFF\xFE\x12\x34\x9A\x41 ", 7), std::string("\x41\x00\x9A\x34\x77\x80", 6),
                          std::string("\x80\x81 ", 3)}) {
    put(key + "\n");
    EXPECT_EQ(read_secret_file(file_).value(), key);
  }
}

TEST_F(TextFile, TheHomeFolderIsFound) {
  const std::string home = std::getenv("HOME") ? std::getenv("HOME") : "";
  ::setenv("HOME", folder_.c_str(), 1);
  put("in it");
  EXPECT_EQ(read_text_file("~/saved", 100).value(), "in it");
  EXPECT_EQ(expand_home("~"), folder_);
  EXPECT_EQ(expand_home("~user/x"), "~user/x");
  EXPECT_EQ(expand_home("a/~/x"), "a/~/x");
  ::setenv("HOME", home.c_str(), 1);
}

}  // namespace
}  // namespace flexi::runtime
