// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/csv.hpp"

#include <gtest/gtest.h>

namespace flexi::connectors::file {
namespace {

std::vector<std::string> objects_of(std::initializer_list<const char*> lines) {
  CsvReader rows;
  std::vector<std::string> objects;
  for (auto* line : lines)
    if (rows.add(line))
      if (auto object = rows.take().value()) objects.push_back(*object);
  return objects;
}

using Objects = std::vector<std::string>;

TEST(Csv, ReadsQuotedFields) {
  EXPECT_EQ(objects_of({"id,text", "1,\"a \"\"word\"\", and", "another line\"", "2,"}),
            (Objects{R"({"id":"1","text":"a \"word\", and\nanother line"})", R"({"id":"2","text":""})"}));
}

TEST(Csv, KnowsWhatSpreadsheetsWrite) {
  EXPECT_EQ(objects_of({"Name;Preis", "M\xC3\xBCller;3,50", ";;"}), (Objects{"{\"Name\":\"M\xC3\xBCller\",\"Preis\":\"3,50\"}"}));
  EXPECT_EQ(objects_of({"a\tb", "1\t2"}), (Objects{R"({"a":"1","b":"2"})"}));
  EXPECT_EQ(objects_of({"a,a,", "1,2,3,4,,"}), (Objects{R"({"a":"1","column 2":"2","column 3":"3","column 4":"4"})"}));
  EXPECT_EQ(objects_of({"a, b ,", "1, \"2\",", "  "}), (Objects{R"({"a":"1","b":"2"})"}));
  EXPECT_EQ(objects_of({"sep=|", "a|b,c,d", "1|2"}), (Objects{R"({"a":"1","b,c,d":"2"})"}));
}

TEST(Csv, RefusesAnotherCharsetRatherThanGuess) {
  CsvReader rows;
  ASSERT_TRUE(rows.add("M\xFCller"));
  EXPECT_EQ(rows.take().error().message, "is no UTF-8: save it as UTF-8, or name its charset, as in ?charset=windows-1252");
}

TEST(Csv, WritesWhatItReads) {
  CsvWriter table;
  std::string text;
  ASSERT_TRUE(table.append(text, R"({"id": 12345678901234567890.10, "text":"a \"word\";\nand, more", "more":{"a": [1]}, "none":null})"));
  EXPECT_EQ(table.header(), "id,text,more,none\r\n");
  EXPECT_EQ(text, "12345678901234567890.10,\"a \"\"word\"\";\nand, more\",\"{\"\"a\"\": [1]}\",\r\n");
  text.clear();
  ASSERT_TRUE(table.append(text, R"({"text":"b","id":true})"));
  EXPECT_EQ(text, "true,b,,\r\n");
  EXPECT_EQ(table.append(text, R"({"other":1})").error().message, "the table has no column \"other\": its header is id,text,more,none");
  for (auto* wrong : {"[1]", "{", "3"}) EXPECT_FALSE(table.append(text, wrong)) << wrong;
}

}  // namespace
}  // namespace flexi::connectors::file
