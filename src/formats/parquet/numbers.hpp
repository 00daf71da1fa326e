// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace flexi::formats::parquet {

using Wide = __int128_t;

/// A JSON number: `mantissa` × 10^-`scale`.
struct Number {
  Wide mantissa = 0;  ///< valid up to 38 digits
  int digits = 0;     ///< without leading zeros
  int scale = 0;
  bool looks_binary = false;  ///< it has an exponent, or is a negative zero

  static Number of(std::string_view json);
  /// As a decimal of this precision and scale. @return none unless that is exact
  std::optional<Wide> scaled(int precision, int to_scale) const;
};

/// The bits of the nearest Real. @param text a JSON number, NaN, Infinity or -Infinity @return none if it is out of
/// range
template <class Real>
std::optional<Wide> real_bits(std::string_view text);
enum class Printed { shortest, any_length };
/// Whether printing the nearest Real gives this JSON number's digits.
template <class Real>
bool survives_as(std::string_view json, Printed printed);

void append_decimal(std::string& out, Wide mantissa, int scale);
template <class Real>
void append_real(std::string& out, Real value);

}  // namespace flexi::formats::parquet
