// SPDX-License-Identifier: Apache-2.0
#include "runtime/values/numbers.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace flexi::runtime {
namespace {

TEST(Numbers, ADecimalKeepsItsDigitsOrIsRefused) {
  std::mt19937 random(1);
  for (int precision = 2; precision <= kWideDigits; ++precision) {
    for (int scale = 1; scale < precision; ++scale) {
      std::string text = random() % 2 == 0 ? "-" : "";
      for (int i = 0; i < precision; ++i) text += static_cast<char>('1' + random() % 9);
      text.insert(text.size() - static_cast<std::size_t>(scale), ".");
      const auto number = Number::of(text);
      std::string printed;
      append_decimal(printed, number.scaled(precision, scale).value(), scale);
      ASSERT_EQ(printed, text);
      ASSERT_FALSE(number.scaled(precision - 1, scale).has_value()) << text;
      ASSERT_FALSE(number.scaled(precision, scale - 1).has_value()) << text;
    }
  }
}

TEST(Numbers, ZerosAfterAFractionDoNotLimitItsDigits) {
  for (std::size_t count = 1; count <= 60; ++count) {
    const std::string zeros(count, '0');
    EXPECT_TRUE(Number::of("-123456789.5" + zeros).scaled(38, 1) == -1'234'567'895) << count;
    EXPECT_TRUE(Number::of("100." + zeros).scaled(38, 0) == 100) << count;
    EXPECT_TRUE(Number::of("1." + zeros + "e2").scaled(38, 0).value_or(100) == 100) << count;
    EXPECT_FALSE(Number::of("100." + zeros + "1").scaled(38, 1)) << count;
  }
  EXPECT_FALSE(Number::of("1" + std::string(38, '0')).scaled(38, 0));
}

TEST(Numbers, ALongNumberIsScaledExactlyOrNotAtAll) {
  const auto number = ExactNumber::of("-1234567890123456789012345678901234567890.250e1");
  EXPECT_EQ(number.integer_digits(), 41);
  EXPECT_EQ(number.unscaled(43, 2), "-1234567890123456789012345678901234567890250");
  EXPECT_FALSE(number.unscaled(42, 2));
  EXPECT_FALSE(number.unscaled(43, 0));
}

TEST(Numbers, AFloatSurvivesWithTheDigitsThatAreAllowed) {
  EXPECT_TRUE(survives_as<double>("0.30000000000000004", Printed::shortest));
  EXPECT_FALSE(survives_as<double>("0.10000000000000001", Printed::shortest));
  EXPECT_TRUE(survives_as<double>("0.10000000000000001", Printed::any_length));
  EXPECT_FALSE(survives_as<double>("9223372036854775808", Printed::any_length));
  EXPECT_TRUE(survives_as<double>("9223372036854775808", Printed::expanded));
  EXPECT_FALSE(survives_as<double>("9223372036854775807", Printed::expanded));
  EXPECT_FALSE(survives_as<float>("1e39", Printed::expanded));
}

TEST(Numbers, ALargeFloatHasBothReleasedForms) {
  std::string text;
  append_real(text, 0x1p60);
  append_real(text += ' ', 0x1p60, LargeReals::shortest);
  append_real(text += ' ', 3.0F);
  EXPECT_EQ(text, "1.152921504606847e+18 1152921504606846976.0 3.0");
}

}  // namespace
}  // namespace flexi::runtime
