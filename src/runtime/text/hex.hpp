// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// Two lower-case digits a byte.
inline std::string to_hex(std::span<const std::uint8_t> bytes) {
  std::string text;
  text.reserve(2 * bytes.size());
  for (auto byte : bytes)
    for (auto half : {byte >> 4, byte & 15}) text += "0123456789abcdef"[half];
  return text;
}
inline std::string to_hex(std::string_view bytes) {
  return to_hex(std::span(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()));
}

}  // namespace flexi::runtime
