// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/binary_values.hpp"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

namespace flexi::connectors::postgres {
namespace {

// tests/endpoints/tables/test_bulk_loads.py compares the accepted values with the server's reading.
void expect_only_first_encoded(std::int64_t type_oid, std::string_view plain,
                               std::initializer_list<std::string_view> others) {
  runtime::ByteBuffer out;
  const auto encode = binary_encoder_of(type_oid);
  EXPECT_TRUE(encode(out, plain)) << plain;
  for (const auto text : others) EXPECT_FALSE(encode(out, text)) << text;
  EXPECT_FALSE(encode(out, ""));
}

TEST(BinaryValuesTest, LeavesDoubtfulNumbersToTheServer) {
  expect_only_first_encoded(16, "t", {"yes", "2"});
  expect_only_first_encoded(21, "-32768", {"32768", "1.0", "1e2", " 1", "true", "-"});
  expect_only_first_encoded(700, "0.0", {"1e39", "1e-60", "1e-40", "nan(1)", "inf", "1e", "."});
  expect_only_first_encoded(1700, "-1.50", {"1e5", "1.5e3", "1.2.3", "--1", "-", ".", "NaN", "1.-5"});
  expect_only_first_encoded(2950, "00000000-0000-0000-0000-00000000000F",
                            {"00000000-0000-0000-0000-00000000000g", "000000000000000000000000000000000000"});
}

TEST(BinaryValuesTest, LeadingZerosDoNotChangeANumeric) {
  const auto encoded = [](const std::string& text) {
    runtime::ByteBuffer out;
    EXPECT_TRUE(binary_encoder_of(1700)(out, text)) << text;
    return std::string(out.view());
  };
  for (const std::string whole : {"0", "7", "9999", "10000", "100000001", "99999999999", "1000000000000"}) {
    for (const auto* fraction : {"", ".0", ".9", ".0001", ".12340", ".00000000", ".00000000001"}) {
      const auto number = whole + fraction;
      EXPECT_EQ(encoded(number), encoded("0" + number)) << number;
      EXPECT_EQ(encoded("-" + number), encoded("-0" + number)) << number;
    }
  }
}

TEST(BinaryValuesTest, LeavesDoubtfulTimesToTheServer) {
  expect_only_first_encoded(1082, "2024-02-29",
                            {"2026-02-29", "0000-01-01", "2026-13-01", "2026-01-00", "2026-01-01 BC", "2026-01-1x"});
  expect_only_first_encoded(1114, "2026-01-01T23:59:59.999999",
                            {"2026-01-01", "2026-01-01 24:00:01", "2026-01-01 10:60:00", "2026-01-01 10:00:61",
                             "2026-01-01 10:00:00.1234567", "2026-01-01 10:00:00+02", "2026-01-01 10:00:00.5 PM"});
  expect_only_first_encoded(1184, "2026-01-01 10:00:00-15:59",
                            {"2026-01-01", "2026-01-01 10:00:00", "2026-01-01 10:00:00.25", "2026-01-01 10:00:00+16",
                             "2026-01-01 10:00:00+01:60", "2026-01-01 10:00:00+00:53:28", "2026-01-01 10:00:00 UTC+02",
                             "2026-01-01 10:00:00 NZ"});
}

}  // namespace
}  // namespace flexi::connectors::postgres
