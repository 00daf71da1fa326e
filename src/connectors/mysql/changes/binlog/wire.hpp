// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/bytes.hpp"
#include "core/error.hpp"

namespace flexi::connectors::mysql::binlog {

enum class Flavor { mysql, mariadb };

/// The servers' own limit for a packet, which we also apply to whatever is decompressed or converted.
inline constexpr std::size_t kMaxEventBytes = std::size_t{1} << 30;

/// The integers of the replication protocol. Reading past the end yields zeros, and sets failed().
class WireReader : public core::ByteReader {
 public:
  using ByteReader::ByteReader;

  std::uint64_t little(std::size_t size) {
    const auto read = bytes(size);
    std::uint64_t number = 0;
    for (auto i = read.size(); i-- > 0;) number = number << 8 | static_cast<unsigned char>(read[i]);
    return number;
  }
  std::uint64_t big(std::size_t size) {
    std::uint64_t number = 0;
    for (const char byte : bytes(size)) number = number << 8 | static_cast<unsigned char>(byte);
    return number;
  }
  /// @param size 1 to 8
  std::int64_t little_signed(std::size_t size) {
    return static_cast<std::int64_t>(little(size) << (64 - 8 * size)) >> (64 - 8 * size);
  }
  /// A length-encoded integer.
  std::uint64_t packed() {
    const auto first = little(1);
    return first < 252 ? first : little(first == 252 ? 2 : first == 253 ? 3 : 8);
  }
  std::string_view rest() { return bytes(remaining()); }
};

inline void append_little(std::string& out, std::uint64_t number, std::size_t size) {
  for (; size > 0; --size, number >>= 8) out += static_cast<char>(number);
}

inline bool has_bit(std::string_view bitmap, std::size_t index) {
  return index / 8 < bitmap.size() && (bitmap[index / 8] >> (index % 8) & 1) != 0;
}

inline core::Error damaged(const std::string& what) {
  return core::invalid_argument("the binary log is damaged: it has an invalid " + what);
}

}  // namespace flexi::connectors::mysql::binlog
