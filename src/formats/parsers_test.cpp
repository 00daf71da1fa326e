// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include "formats/csv_writer.hpp"
#include "formats/parser_choice.hpp"

namespace flexi::formats {
namespace {

using Texts = std::vector<std::string>;
using testing::ElementsAre;
using testing::HasSubstr;

/// The values, and "!" with the defect for a malformed one. The result must not depend on how the text arrives.
Texts parse_all(std::string_view file, Format format, const ReadOptions& options = {}) {
  Texts first;
  for (const std::size_t piece : {file.size(), std::size_t{1}, std::size_t{2}, std::size_t{7}}) {
    const auto choice = choose_parser(file, More::none, format, options, "", false);
    if (!choice) return {"!" + choice.error().message};
    Texts values;
    auto text = file.substr(choice.value().data_begin);
    for (std::size_t known = 0; !text.empty();) {
      const auto parsed =
          choice.value().parser->parse(text.substr(0, known), known >= text.size() ? More::none : More::coming);
      if (!parsed.value.empty())
        values.push_back(parsed.defect.empty() ? std::string(parsed.value) : "!" + std::string(parsed.defect));
      known = parsed.bytes == 0 ? known + piece : known - parsed.bytes;
      text.remove_prefix(parsed.bytes);
    }
    if (piece == file.size()) first = values;
    EXPECT_EQ(values, first) << "in pieces of " << piece;
  }
  return first;
}

std::string utf16(std::u16string_view text, bool little) {
  std::string bytes;
  for (const char16_t c : text)
    bytes.append({static_cast<char>(little ? c : c >> 8), static_cast<char>(little ? c >> 8 : c)});
  return bytes;
}

TEST(LineParser, ReadsAsPeopleSave) {
  const Texts wanted{"one", "zwölf 上"};
  for (const auto* file : {"one\nzwölf 上\n", "\uFEFFone\r\n\r\nzwölf 上", "one\rzwölf 上\r"})
    EXPECT_EQ(parse_all(file, Format::lines), wanted) << file;
  EXPECT_THAT(parse_all("a\rb\rone \n word\r", Format::lines), ElementsAre("a", "b", "one \n word"));
  // U+4E0A has the byte of a line end, and U+0A00 that of half of one.
  for (const bool little : {true, false}) {
    EXPECT_EQ(parse_all(utf16(u"\uFEFFone\r\nzwölf 上\r\n", little), Format::lines), wanted);
    EXPECT_EQ(parse_all(utf16(u"one\nzwölf 上", little), Format::lines), wanted);
    EXPECT_THAT(parse_all(utf16(u"one\n\u0A0A\u0A00\u000A", little), Format::lines),
                ElementsAre("one", "\u0A0A\u0A00"));
  }
  EXPECT_THAT(parse_all(utf16(u"one\n", true) + std::string("\x00\xDC\n\x00", 4), Format::lines),
              ElementsAre("one", "!the text is not valid UTF-16"));
}

TEST(CsvParser, ReadsQuotesAsTheirWriterMeantThem) {
  EXPECT_THAT(parse_all("id,text\n1,\"a \"\"word\"\", and\r\nanother line\"\n2,\n3,24\"\n4,\"Heroes\" live\n",
                        Format::csv),
              ElementsAre(R"({"id":"1","text":"a \"word\", and\r\nanother line"})", R"({"id":"2","text":""})",
                          R"({"id":"3","text":"24\""})", R"({"id":"4","text":"\"Heroes\" live"})"));
}

TEST(CsvParser, KnowsWhatSpreadsheetsWrite) {
  EXPECT_THAT(parse_all("Name;Preis\nMüller;3,50\n;;\n", Format::csv),
              ElementsAre(R"({"Name":"Müller","Preis":"3,50"})"));
  EXPECT_THAT(parse_all("a\tb\n1\t2", Format::csv), ElementsAre(R"({"a":"1","b":"2"})"));
  EXPECT_THAT(parse_all("a,a,\n1,2,3,,\n", Format::csv), ElementsAre(R"({"a":"1","column 2":"2","column 3":"3"})"));
  EXPECT_THAT(parse_all("a, b ,\n1, \"2\",\n  \n", Format::csv), ElementsAre(R"({"a":"1","b":"2"})"));
  EXPECT_THAT(parse_all("a, b, c\n1, 2,3\n\"1\",  2, \" 3\"\n", Format::csv),
              ElementsAre(R"({"a":"1","b":"2","c":"3"})", R"({"a":"1","b":" 2","c":" 3"})"));
  EXPECT_THAT(parse_all("sep=|\na|b,c,d\n1|2\n", Format::csv), ElementsAre(R"({"a":"1","b,c,d":"2"})"));
  EXPECT_THAT(parse_all("Sales;;\n;;\na;b;c\n1;2;3\n", Format::csv), ElementsAre(R"({"a":"1","b":"2","c":"3"})"));
}

TEST(CsvParser, AnUnclosedQuoteSpoilsOneLine) {
  for (const auto* later : {"2,b\n", "2,\"b\"\n"})
    EXPECT_THAT(parse_all(std::string("id,name\n1,\"a\n") + later, Format::csv),
                ElementsAre(HasSubstr("!a quote is not closed"), R"({"id":"2","name":"b"})"));
}

TEST(CsvParser, AnUnclosedQuoteDoesNotDecideTheWidth) {
  EXPECT_THAT(parse_all("1,\"a\n2,b\n", Format::csv, {.header = false}),
              ElementsAre(HasSubstr("!"), R"({"column 1":"2","column 2":"b"})"));
}

TEST(JsonParser, SplitsArraysAndSequences) {
  EXPECT_THAT(parse_all("[\n  {\n \"a\": \"] \\\"\" },\n 1.50, \"x\", [1, 2], nul, true]\n[7]", Format::json),
              ElementsAre(R"({"a":"] \""})", "1.50", "\"x\"", "[1, 2]", "!the value is not valid JSON", "true", "7"));
  EXPECT_THAT(parse_all(utf16(u"\uFEFF{\r\n\"ä\": [1]\r\n}{}", true), Format::json), ElementsAre(R"({"ä":[1]})", "{}"));
}

TEST(JsonParser, ALineCutAnywhereSpoilsOnlyItself) {
  const std::string line = R"({"a": [1, {"b": "x\"y"}, [2]], "c": {"d": null}})";
  for (std::size_t size = 1; size < line.size(); ++size)
    for (const auto& text : {"{}\n" + line.substr(0, size) + "\n" + line + "\n{}\n",
                             "[\n  {},\n  " + line.substr(0, size) + "\n  " + line + ",\n  {}\n]"})
      EXPECT_THAT(parse_all(text, Format::json), ElementsAre("{}", HasSubstr("!"), line, "{}")) << text;
}

TEST(JsonParser, PartsOfAValueAreNotTakenForRecords) {
  EXPECT_THAT(parse_all("{\"a\":[\n{},\n{}\n  ]\n  }\n{}", Format::json), ElementsAre(R"({"a":[{},{}]})", "{}"));
  EXPECT_THAT(parse_all("{\"a\":[\n{},\n{},\n{", Format::json), ElementsAre(HasSubstr("!")));
  EXPECT_THAT(parse_all("{\n  \"a\":\n    \"b\": 1\n  },\n  \"c\": 2\n}\n{}", Format::json),
              ElementsAre(HasSubstr("!"), "{}"));
}

TEST(CsvWriter, WritesWhatItReads) {
  CsvWriter table;
  std::string text;
  ASSERT_TRUE(table.append(
      text,
      {.value =
           R"({"id": 12345678901234567890.10, "text":"a \"word\";\nand, more", "more":{"a": [1]}, "none":null})"}));
  EXPECT_EQ(table.header(), "id,text,more,none\r\n");
  EXPECT_EQ(text, "12345678901234567890.10,\"a \"\"word\"\";\nand, more\",\"{\"\"a\"\": [1]}\",\r\n");
  text.clear();
  ASSERT_TRUE(table.append(text, {.value = R"({"text":"b","id":true})"}));
  EXPECT_EQ(text, "true,b,,\r\n");
  EXPECT_EQ(table.append(text, {.value = R"({"other":1})"}).error().message,
            "the file has no column \"other\": its header is id,text,more,none (move the file away, and list all "
            "columns of the new one with ?columns=)");
  for (const auto* wrong : {"[1]", "{", "3", R"({"id":1} 2)", R"({"id":01})", R"({"id":[1,]})"})
    EXPECT_FALSE(table.append(text, {.value = wrong})) << wrong;
}

}  // namespace
}  // namespace flexi::formats
