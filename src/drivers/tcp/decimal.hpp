// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decimal numbers of text protocols, without allocation.

#include <charconv>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::drivers::tcp {

inline void append_decimal(std::string& out, std::uint64_t number) {
  char digits[20];
  out.append(digits, static_cast<std::size_t>(std::to_chars(digits, std::end(digits), number).ptr - digits));
}

/// @return nothing unless the whole text is an unsigned number
inline std::optional<std::uint64_t> parse_decimal(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

}  // namespace flexi::drivers::tcp
