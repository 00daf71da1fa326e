// SPDX-License-Identifier: Apache-2.0
#pragma once

// Copies of values, for another thread or a temporary file. Format, which no other process reads: each value is its
// class in one byte, followed by a number in 8 bytes, or by a length in 4 and that many bytes.

#include <cstdint>
#include <span>
#include <string_view>

#include "connectors/sqlite/session.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "runtime/text/byte_search.hpp"

namespace flexi::connectors::sqlite {

/// A block of this size is worth handing over, and still fits a core's cache.
inline constexpr std::size_t kRowBlockBytes = 128 << 10;

[[gnu::flatten]] inline void append_to_block(runtime::ByteBuffer& block, std::span<const Value> values) {
  for (const auto& value : values) {
    block.push_back(static_cast<char>(value.storage));
    switch (value.storage) {
      case Value::Class::null: break;
      case Value::Class::integer: block.append_bits(value.integer); break;
      case Value::Class::real: block.append_bits(value.real); break;
      default: block.append_bits(static_cast<std::uint32_t>(value.bytes.size())); block += value.bytes;
    }
  }
}

/// @param block has at least that many values, and outlives them
inline void take_from_block(std::string_view& block, std::span<Value> values) {
  const char* at = block.data();
  for (auto& value : values) {
    value = {.storage = static_cast<Value::Class>(*at)};
    ++at;
    if (value.storage == Value::Class::integer) {
      value.integer = runtime::load_bits<std::int64_t>(at);
      at += sizeof value.integer;
    } else if (value.storage == Value::Class::real) {
      value.real = runtime::load_bits<double>(at);
      at += sizeof value.real;
    } else if (value.storage != Value::Class::null) {
      value.bytes = {at + sizeof(std::uint32_t), runtime::load_bits<std::uint32_t>(at)};
      at = value.bytes.end();
    }
  }
  block = {at, block.end()};
}

}  // namespace flexi::connectors::sqlite
