// SPDX-License-Identifier: Apache-2.0
#pragma once

// Conversions between JSON numbers and Avro's. None of them rounds.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::formats::avro {

/// Of the whole text.
std::optional<std::int64_t> parse_long(std::string_view text);

/// ±digits × 10^exponent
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

/// None unless the nearest float or double, printed with as many digits, is the same number.
template <class Real>
std::optional<Real> exact_real(std::string_view number);
/// "NaN", "Infinity" or "-Infinity"
std::optional<double> special_real(std::string_view text);
/// The shortest form that has a point or an exponent; a special value is a string.
template <class Real>
void append_real(std::string& json, Real number);

/// The shortest big-endian two's complement.
std::string twos_complement(std::string_view integer);
/// @return false if it is empty or has far more than 1,000 digits
bool append_decimal(std::string& json, std::string_view twos_complement, std::int64_t scale);

}  // namespace flexi::formats::avro
