// SPDX-License-Identifier: Apache-2.0
#include "rows/json_packer.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"

namespace flexi::rows {
namespace {

const std::vector<std::string> kPackedObjects = {
    R"({"a":1})",
    R"({"a":1e9999,"b":null})",
    R"({"a": "", "b": true})",
    R"({"a":"\u00e9\/\n","b":[ {"a" : 2} ]})",
    R"({"a\"":{},"":"é"})",
    R"({"a":")" + std::string(300, 'x') + R"("})"};
const std::vector<std::string> kUnpackedTexts = {
    "",
    "{}",
    "[1]",
    R"( {"a":1})",
    R"({"a":1} )",
    R"({"a":1 })",
    R"({"a":  1})",
    R"({"a":1, "b":2})",
    R"({"a": 1,"b": 2})",
    R"({"\u0061":1})",
    R"({"a":1,"a":2})",
    R"({"a":01})",
    R"({"a":1,})",
    R"({"a":)",
    R"({"a":1}})",
    "{\"a\":\"\xff\"}"};

std::string parsed_fields(const Row& row) {
  RowParser parser;
  if (!parser.parse(row)) return "no row";
  std::string text;
  for (const auto& field : parser.members())
    text.append(field.name).append(std::to_string(static_cast<int>(field.kind))).append(field.text).append("|");
  return text;
}

TEST(JsonPackerTest, PacksCompactAndSpacedObjects) {
  for (const auto& text : kPackedObjects) EXPECT_TRUE(JsonPacker().pack({.value = text}).is_packed()) << text;
  for (const auto& text : kUnpackedTexts) EXPECT_FALSE(JsonPacker().pack({.value = text}).is_packed()) << text;
}

TEST(JsonPackerTest, ARowKeepsItsBytesAndFieldsAfterAnyOther) {
  auto texts = kPackedObjects;
  texts.insert(texts.end(), kUnpackedTexts.begin(), kUnpackedTexts.end());
  RowRenderer renderer;
  for (const auto& first : texts) {
    JsonPacker packer;
    packer.pack({.value = first});
    for (const auto& text : texts) {
      const auto row = packer.pack({.value = text});
      EXPECT_EQ(renderer.json(row), text) << first;
      EXPECT_EQ(parsed_fields(row), parsed_fields({.value = text})) << first;
    }
  }
}

TEST(JsonPackerTest, StopsIfMostRowsHaveOtherFields) {
  JsonPacker packer;
  EXPECT_TRUE(packer.pack({.value = R"({"a":1})"}).is_packed());
  for (int i = 0; i < 1'000; ++i) packer.pack({.value = R"({"b":1})"});
  EXPECT_FALSE(packer.pack({.value = R"({"a":1})"}).is_packed());
}

}  // namespace
}  // namespace flexi::rows
