// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::drivers::changes {

/// Kafka Connect's decimal. The limits of both conversions are above those of PostgreSQL's numeric.
struct ConnectDecimal {
  std::string unscaled;  ///< big-endian two's complement, in base64
  std::int64_t scale = 0;

  /// @param text such as "-19.90", without an exponent
  static std::optional<ConnectDecimal> parse(std::string_view text);
  /// A JSON number; none if it is malformed or too large.
  std::optional<std::string> str() const;
};

/// Of the whole text.
inline std::optional<std::int64_t> parse_int64(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

}  // namespace flexi::drivers::changes
