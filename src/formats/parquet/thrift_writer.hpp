// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: Apache Thrift, "Compact protocol"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/bytes.hpp"

namespace flexi::formats::parquet {

/// One structure. The ids of its fields increase, by at most 15 each, and no number is negative.
class ThriftWriter {
 public:
  enum WireType { yes = 1, no = 2, i8 = 3, i32 = 5, i64 = 6, binary = 8, sequence = 9, structure = 12 };

  ThriftWriter& flag(int id, bool value) { return field(id, value ? yes : no); }
  ThriftWriter& byte(int id, std::size_t value) { return field(id, i8).varint(value); }
  ThriftWriter& int32(int id, auto value) { return field(id, i32).varint(static_cast<std::uint64_t>(value) << 1); }
  ThriftWriter& int64(int id, std::uint64_t value) { return field(id, i64).varint(value << 1); }
  ThriftWriter& text(int id, std::string_view value) { return field(id, binary).varint(value.size()).raw(value); }
  ThriftWriter& child(int id, const ThriftWriter& value) { return field(id, structure).raw(value.str()); }

  /// @param elements texts, or encoded values of another type
  ThriftWriter& list(int id, WireType type, std::span<const std::string> elements) {
    constexpr std::size_t kLongList = 15;
    field(id, sequence);
    const bool is_long = elements.size() >= kLongList;
    bytes_ += static_cast<char>((is_long ? kLongList : elements.size()) << 4 | type);
    if (is_long) varint(elements.size());
    for (const auto& element : elements) {
      if (type == binary) varint(element.size());
      raw(element);
    }
    return *this;
  }

  std::string str() const { return bytes_ + '\0'; }

 private:
  ThriftWriter& field(int id, WireType type) {
    bytes_ += static_cast<char>((id - last_id_) << 4 | type);
    last_id_ = id;
    return *this;
  }

  ThriftWriter& varint(std::uint64_t number) {
    core::append_varint(bytes_, number);
    return *this;
  }

  ThriftWriter& raw(std::string_view bytes) {
    bytes_ += bytes;
    return *this;
  }

  std::string bytes_;
  int last_id_ = 0;
};

}  // namespace flexi::formats::parquet
