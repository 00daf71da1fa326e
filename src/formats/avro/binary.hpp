// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: Apache Avro 1.12 specification, "Binary Encoding"

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.hpp"

namespace flexi::formats::avro {

static_assert(std::endian::native == std::endian::little,
              "floating-point numbers and durations are copied as they are");

inline constexpr std::size_t kMaxRecordBytes = 16 << 20;  ///< both in Avro and as JSON
inline constexpr int kMaxDepth = 100;

inline void append_long(std::string& out, std::int64_t number) {
  core::append_varint(out, (static_cast<std::uint64_t>(number) << 1) ^ static_cast<std::uint64_t>(number >> 63));
}

inline void append_bytes(std::string& out, std::string_view bytes) {
  append_long(out, std::ssize(bytes));
  out += bytes;
}

// These remove what they return from the input. None: it is truncated or malformed.

inline std::optional<std::int64_t> take_long(std::string_view& input) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < input.size(); ++i) {
    const auto byte = static_cast<unsigned char>(input[i]);
    if (i == 9 && byte > 1) break;
    bits |= std::uint64_t{byte & 0x7fU} << (7 * i);
    if (byte >= 0x80) continue;
    input.remove_prefix(i + 1);
    return static_cast<std::int64_t>((bits >> 1) ^ -(bits & 1));
  }
  return std::nullopt;
}

inline std::optional<std::string_view> take_fixed(std::string_view& input, std::int64_t size) {
  if (size < 0 || size > std::ssize(input)) return std::nullopt;
  const auto bytes = input.substr(0, static_cast<std::size_t>(size));
  input.remove_prefix(bytes.size());
  return bytes;
}

inline std::optional<std::string_view> take_bytes(std::string_view& input) {
  return take_fixed(input, take_long(input).value_or(-1));
}

/// The number of items in the next block of an array or a map. A negative count is followed by the block's size.
inline std::optional<std::int64_t> take_block_count(std::string_view& input) {
  const auto count = take_long(input);
  if (!count || *count >= 0) return count;
  return *count != INT64_MIN && take_long(input) ? std::optional(-*count) : std::nullopt;
}

}  // namespace flexi::formats::avro
