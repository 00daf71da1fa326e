// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/line_cutter.hpp"

#include <gtest/gtest.h>

namespace flexi::connectors::file {
namespace {

using Lines = std::vector<std::string>;

/// With the file given in pieces of each size.
void expect_lines(std::string_view file, const Lines& wanted) {
  for (std::size_t piece = 1; piece <= file.size(); piece += piece < 9 ? 1 : 100) {
    LineCutter cutter(TextForm::of(file, true), 0);
    Lines lines;
    std::int64_t offset = 0;
    const auto take = [&](bool ended) {
      for (std::string_view line; cutter.next(line, ended).value();) {
        EXPECT_EQ(cutter.raw(), file.substr(static_cast<std::size_t>(cutter.offset()) - cutter.raw().size(), cutter.raw().size()));
        offset = cutter.offset();
        if (!line.empty()) lines.emplace_back(line);
      }
    };
    for (std::size_t at = 0; at < file.size(); at += piece) cutter.add(file.substr(at, piece)), take(false);
    take(true);
    EXPECT_EQ(lines, wanted) << "in pieces of " << piece;
    EXPECT_EQ(offset, static_cast<std::int64_t>(file.size()));
  }
}

std::string utf16(std::u16string_view text, bool little) {
  std::string bytes;
  for (char16_t c : text) {
    const char high = static_cast<char>(c >> 8), low = static_cast<char>(c);
    bytes += little ? low : high;
    bytes += little ? high : low;
  }
  return bytes;
}

TEST(LineCutter, ReadsAsPeopleSave) {
  const Lines wanted{"one", "zw\xC3\xB6lf \xE4\xB8\x8A"};
  expect_lines("one\nzw\xC3\xB6lf \xE4\xB8\x8A\n", wanted);
  expect_lines("\xEF\xBB\xBFone\r\n\r\nzw\xC3\xB6lf \xE4\xB8\x8A", wanted);
  expect_lines("a\rb\rone \n word\r", {"a", "b", "one \n word"});
  expect_lines("one\rzw\xC3\xB6lf \xE4\xB8\x8A\r", wanted);
  expect_lines(std::string("\0\0\0one\n", 7) + std::string("\0\0", 2) + "zw\xC3\xB6lf \xE4\xB8\x8A\n", wanted);
  // U+4E0A has the bytes of a line end, and U+0A00 those of half of one
  for (bool little : {true, false}) {
    expect_lines(utf16(u"\uFEFFone\r\nzw\u00F6lf \u4E0A\r\n", little), wanted);
    expect_lines(utf16(u"one\nzw\u00F6lf \u4E0A", little), wanted);
    expect_lines(utf16(u"one\n\u0A0A\u0A00\u000A", little), {"one", "\xE0\xA8\x8A\xE0\xA8\x80"});
  }
}

TEST(LineCutter, NamesTheByteThatIsNoText) {
  const auto file = utf16(u"one\n", true) + std::string("\x00\xDC\n\x00", 4);
  LineCutter cutter(TextForm::of(file, true), 0);
  cutter.add(file);
  std::string_view line;
  ASSERT_TRUE(cutter.next(line, true).value());
  EXPECT_EQ(cutter.next(line, true).error().message, "is UTF-16, but not in the line at byte 8");
}

}  // namespace
}  // namespace flexi::connectors::file
