// SPDX-License-Identifier: Apache-2.0
#include "pipeline/rendered_batch.hpp"

#include <gtest/gtest.h>

#include <string>

#include "drivers/changes/postgres/cell_rows.hpp"
#include "drivers/changes/postgres/padding.hpp"
#include "pipeline/ids.hpp"

namespace flexi::pipeline {

namespace {

using namespace std::string_literals;

/// One entry at the position 9, with the seed 7.
core::Batch batch_with_cells(char encoding, const std::string& row) {
  const auto layout = encoding + "\5\320\17\14{\"table\":\"t\"\2id\27\7integer\2\2\1v\31\4text\0\0"s;
  auto bytes = "\201\200\220\1\11\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0"s;
  core::append_sized(bytes, row);
  core::append_sized(bytes, layout);
  return core::Batch::parse(bytes).value();
}

TEST(Cells, KeepTheirStoredFormatAndTheIdOfTheirEvent) {
  const core::Record event{.value = R"({"op":"r","key":{"id":17},"before":null,"after":{"id":17,"v":"a\tb"},)"
                                    R"("source":{"table":"t","snapshot":true,"ts_ms":2,"lsn":5}})",
                           .key = R"({"id":17})"};
  for (const auto& batch :
       {batch_with_cells(0, "17\ta\\tb\n"), batch_with_cells(1, "\0\2\0\0\0\4\0\0\0\21\0\0\0\3a\tb"s)}) {
    const core::Entry expected{.record = event, .position_id = position_id(7, 2, event)};
    EXPECT_EQ(rendered(batch)[0].encode(), expected.encode());
  }
}

TEST(Cells, OfAPlainRowKeepTheirStoredFormatAndTheIdOfItsJson) {
  const core::Record row{.value = R"({"id":17,"v":"a\tb"})"};
  const core::Entry expected{.record = row, .position_id = position_id(7, 2, row), .schema = R"({"table":"t")"};
  EXPECT_EQ(rendered(batch_with_cells(2, "\0\2\0\0\0\4\0\0\0\21\0\0\0\3a\tb"s))[0].encode(), expected.encode());
}

TEST(Cells, WithoutTheirPaddingGetItBack) {
  drivers::changes::CellLayout layout{.encoding = drivers::changes::CellEncoding::binary,
                                      .native_types = {"character(9)"}};
  layout.event.add({.name = "c", .type = 1042}, {}, false);
  const auto stored = "\0\1\0\0\0\3a b"s;
  EXPECT_EQ(drivers::changes::PaddingRemover(layout.native_types).apply("\0\1\0\0\0\11a b      "s), stored);
  drivers::changes::Tuple cells;
  std::string buffer;
  ASSERT_TRUE(layout.split(stored, cells, buffer));
  EXPECT_EQ(cells.at(0).text, "a b      ");
}

TEST(Cells, ThatDoNotFitTheirLayoutAreADefect) {
  for (const auto& batch : {batch_with_cells(0, "17\n"), batch_with_cells(1, "\0\2\0\0"s), batch_with_cells(2, "1\t\n"),
                            batch_with_cells(3, "1\t\n")})
    EXPECT_FALSE(rendered(batch)[0].defect.empty());
}

}  // namespace

}  // namespace flexi::pipeline
