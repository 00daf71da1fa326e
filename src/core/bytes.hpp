// SPDX-License-Identifier: Apache-2.0
#pragma once

// The primitives of our binary formats: unsigned LEB128 integers, and byte strings prefixed with their length.

#include <cstdint>
#include <string>
#include <string_view>

namespace flexi::core {

inline void append_varint(std::string& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) out.push_back(static_cast<char>(number | 0x80));
  out.push_back(static_cast<char>(number));
}

inline void append_sized(std::string& out, std::string_view bytes) {
  append_varint(out, bytes.size());
  out.append(bytes);
}

/// Reads what the functions above wrote. Reading past the end yields zeros and empty strings, and sets failed().
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : next_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  std::uint64_t varint() {
    std::uint64_t number = 0;
    for (unsigned shift = 0; next_ != end_ && shift < 64; shift += 7) {
      const auto byte = static_cast<unsigned char>(*next_++);
      number |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return number;
    }
    fail();
    return 0;
  }

  std::string_view bytes(std::uint64_t count) {
    if (count > remaining()) {
      fail();
      return std::string_view();
    }
    next_ += count;
    return {next_ - count, count};
  }

  std::string_view sized() { return bytes(varint()); }
  std::size_t remaining() const { return static_cast<std::size_t>(end_ - next_); }
  bool failed() const { return failed_; }

 private:
  void fail() {
    failed_ = true;
    next_ = end_;
  }

  const char *next_, *end_;
  bool failed_ = false;
};

}  // namespace flexi::core
