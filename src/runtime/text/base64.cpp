// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/base64.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace flexi::runtime {

namespace {

constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::uint8_t kNone = 255;

constexpr std::array<std::uint8_t, 256> kValues = [] {
  std::array<std::uint8_t, 256> values{};
  values.fill(kNone);
  for (std::size_t i = 0; i < kDigits.size(); ++i) values[static_cast<unsigned char>(kDigits[i])] = static_cast<std::uint8_t>(i);
  return values;
}();

}  // namespace

void append_base64(std::string& out, std::string_view bytes) {
  const auto begin = out.size();
  out.resize(begin + (bytes.size() + 2) / 3 * 4, '=');
  char* next = out.data() + begin;
  const auto encode_group = [&](std::size_t n) {
    std::uint32_t group = 0;
    for (std::size_t k = 0; k < 3; ++k) group = group << 8 | (k < n ? static_cast<unsigned char>(bytes[k]) : 0u);
    for (std::size_t k = 0; k <= n; ++k) *next++ = kDigits[group >> (18 - 6 * k) & 63];
  };
  for (; bytes.size() >= 3; bytes.remove_prefix(3)) encode_group(3);
  if (!bytes.empty()) encode_group(bytes.size());
}

std::string base64_encode(std::string_view bytes) {
  std::string out;
  append_base64(out, bytes);
  return out;
}

std::optional<std::string> base64_decode(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  std::size_t padding = 0;
  while (padding < 2 && padding < text.size() && text[text.size() - 1 - padding] == '=') ++padding;
  const auto digits = text.substr(0, text.size() - padding);
  std::string out;
  out.reserve(text.size() / 4 * 3);
  std::uint32_t group = 0;
  unsigned bits = 0;
  for (char c : digits) {
    const auto value = kValues[static_cast<unsigned char>(c)];
    if (value == kNone) return std::nullopt;
    group = group << 6 | value;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      out += static_cast<char>(group >> bits & 0xff);
    }
  }
  // Bits behind the last byte would make several texts of the same bytes.
  if (group & ((1u << bits) - 1)) return std::nullopt;
  return out;
}

std::optional<std::string> base64_decode_any(std::string_view text) {
  if (auto plain = base64_decode(text)) return plain;
  constexpr std::string_view kBlanks = " \t\r";
  std::string digits;
  digits.reserve(text.size() + 2);
  while (!text.empty()) {
    auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
    digits.append(line.substr(0, line.find_last_not_of(kBlanks) + 1));
  }
  std::replace(digits.begin(), digits.end(), '-', '+');
  std::replace(digits.begin(), digits.end(), '_', '/');
  if (!digits.ends_with('=')) digits.append((4 - digits.size() % 4) % 4, '=');
  return base64_decode(digits);
}

}  // namespace flexi::runtime
