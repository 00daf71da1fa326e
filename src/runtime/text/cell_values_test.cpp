// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/cell_values.hpp"

#include <gmock/gmock.h>

namespace flexi::runtime {
namespace {

using testing::HasSubstr;

std::string cell_number(std::string_view cell, std::string decimal = {}) {
  const auto number = read_number(cell, {.decimal = std::move(decimal)});
  return number ? number.value() : number.error().message;
}

std::string cell_date(std::string_view cell, std::string order = {}) {
  const auto date = read_date(cell, {.dates = std::move(order)});
  return date ? date.value().value_or("other") : date.error().message;
}

TEST(CellValues, NumbersKeepTheirDigits) {
  EXPECT_EQ(cell_number(" +019.90 "), "19.90");
  EXPECT_EQ(cell_number("-.5"), "-0.5");
  EXPECT_EQ(cell_number("1,234,567.50"), "1234567.50");
  EXPECT_EQ(cell_number("1'234.5E-3"), "1234.5E-3");
  EXPECT_EQ(cell_number("1.234,50", ","), "1234.50");
  EXPECT_EQ(cell_number("1\u00a0234,5", ","), "1234.5");
  EXPECT_EQ(cell_number("1,234", "."), "1234");
}

TEST(CellValues, AnAmbiguousNumberIsRefused) {
  EXPECT_THAT(cell_number("1,234"), HasSubstr("ambiguous"));
  EXPECT_THAT(cell_number("1,50"), HasSubstr("?decimal=,"));
  EXPECT_THAT(cell_number("n/a"), HasSubstr("?null=n/a"));
  for (const auto* cell : {"1.5", "0.123"})
    EXPECT_EQ(cell_number(cell, ","), "has a decimal point, but ?decimal=, expects a comma") << cell;
  for (const auto* cell : {"1.23.456", "1,2,3", "1e"}) EXPECT_EQ(cell_number(cell, ","), "is not a number") << cell;
}

TEST(CellValues, ADateNeedsItsOrderUnlessOnlyOneFits) {
  EXPECT_EQ(cell_date("03.04.2026 17:30", "dmy"), "2026-04-03 17:30");
  EXPECT_EQ(cell_date("3/4/26", "mdy"), "2026-03-04");
  EXPECT_EQ(cell_date("2026/4/3", "dmy"), "2026-04-03");
  EXPECT_EQ(cell_date("25. 12. 2026"), "2026-12-25");
  EXPECT_EQ(cell_date("12/25/2026"), "2026-12-25");
  for (const auto* cell : {"03.04.2026", "25.12.26", "03 04 2026"})
    EXPECT_THAT(cell_date(cell), HasSubstr("ambiguous")) << cell;
  EXPECT_THAT(cell_date("31.02.2026"), HasSubstr("not a date"));
  EXPECT_THAT(cell_date("12/25/2026", "dmy"), HasSubstr("not a date"));
  EXPECT_EQ(cell_date("3 April 2026"), "other");
}

}  // namespace
}  // namespace flexi::runtime
