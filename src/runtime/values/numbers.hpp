// SPDX-License-Identifier: Apache-2.0
#pragma once

// Conversions between JSON numbers, decimals and floats. None of them rounds unless it says so.

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

using Wide = __int128_t;
inline constexpr int kWideDigits = 38;

inline constexpr auto kPowersOfTen = [] {
  std::array<Wide, kWideDigits + 1> powers{1};
  for (std::size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();

/// A JSON number: `mantissa` × 10^-`scale`.
struct Number {
  Wide mantissa = 0;  ///< valid up to 38 digits
  int digits = 0;     ///< without leading zeros
  int scale = 0;
  bool looks_binary = false;  ///< it has an exponent, or is a negative zero

  static Number of(std::string_view json);
  /// As a decimal of this precision and scale.
  /// @return none unless that is exact
  std::optional<Wide> scaled(int precision, int to_scale) const;

 private:
  /// @return where the exponent begins
  template <class Integer>
  std::size_t read_mantissa(std::string_view json, std::size_t i);
  static int exponent_of(std::string_view text);
  /// A DECIMAL(65,30) pads each fraction with zeros, which must not count against the 38 digits.
  [[gnu::pure]] static std::string_view without_excess_zeros(std::string_view json) noexcept;
};

// These are inline, because returning a Wide through memory costs as much as parsing it.

template <class Integer>
[[gnu::always_inline]] inline std::size_t Number::read_mantissa(std::string_view json, std::size_t i) {
  Integer sum = 0;
  std::size_t fraction = 0;
  for (; i < json.size() && json[i] <= '9'; ++i) {
    if (json[i] == '.') {
      fraction = i + 1;
      continue;
    }
    if (sizeof sum < sizeof(Wide) || digits < kWideDigits) sum = sum * 10 + static_cast<Integer>(json[i] - '0');
    digits += sum != 0;
  }
  mantissa = sum;
  scale = fraction == 0 ? 0 : static_cast<int>(i - fraction);
  return i;
}

[[gnu::always_inline]] inline Number Number::of(std::string_view json) {
  Number number;
  const bool is_negative = json.starts_with('-');
  const auto sign = is_negative ? 1U : 0U;
  std::size_t i = 0;
  if (json.size() <= 19) {
    i = number.read_mantissa<std::uint64_t>(json, sign);
  } else {
    json = without_excess_zeros(json);
    i = number.read_mantissa<Wide>(json, sign);
  }
  if (i < json.size()) number.scale -= exponent_of(json.substr(i + 1));
  number.looks_binary = i < json.size() || (is_negative && number.digits == 0);
  if (is_negative) number.mantissa = -number.mantissa;
  return number;
}

[[gnu::always_inline]] inline std::optional<Wide> Number::scaled(int precision, int to_scale) const {
  if (digits == 0) return 0;
  const int shift = to_scale - scale;
  if (digits > kWideDigits || digits + shift > precision || digits + shift <= 0) return std::nullopt;
  if (shift == 0) return mantissa;
  const auto power = kPowersOfTen[static_cast<std::size_t>(std::abs(shift))];
  if (shift > 0) return mantissa * power;
  return mantissa % power == 0 ? std::optional(mantissa / power) : std::nullopt;
}

/// A number of any length: ±`digits` × 10^`exponent`.
struct ExactNumber {
  bool is_negative = false;
  std::string digits{};  ///< without leading and trailing zeros
  std::int64_t exponent = 0;
  std::int64_t written_scale = 0;  ///< the digits after the point, trailing zeros included

  /// @param number in JSON's syntax
  static ExactNumber of(std::string_view number);
  std::int64_t integer_digits() const;
  /// The integer that is 10^scale times the number. None if it has a fraction or more than `precision` digits.
  std::optional<std::string> unscaled(std::int64_t precision, std::int64_t scale) const;
};

/// Of the whole text.
inline std::optional<std::int64_t> parse_int64(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

/// "-0.0190e5" → "19"
std::string significant_digits(std::string_view number);

/// The bits of the nearest Real.
/// @param text a JSON number, NaN, Infinity or -Infinity
/// @return none if it is out of range
template <class Real>
std::optional<Wide> real_bits(std::string_view text);

enum class Printed {
  shortest,
  any_length,  ///< up to the digits that identify any Real
  expanded,    ///< also with more digits of its exact value
};
/// Whether printing the nearest Real gives this JSON number's digits.
template <class Real>
bool survives_as(std::string_view json, Printed printed);

/// @param scale from 0 to kWideDigits
void append_decimal(std::string& out, Wide mantissa, int scale);

/// How a Real is written from where not all integers are exact. Both forms are released.
enum class LargeReals { with_exponent, shortest };
/// With a point or an exponent. NaN and the infinities are JSON strings.
template <class Real>
void append_real(std::string& out, Real value, LargeReals large = LargeReals::with_exponent);

}  // namespace flexi::runtime
