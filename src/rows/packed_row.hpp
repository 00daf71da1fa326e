// SPDX-License-Identifier: Apache-2.0
#pragma once

// The primitives of the format that row.hpp describes.

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.hpp"
#include "rows/row.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::rows {

struct PackedValue {
  PackedKind kind = PackedKind::null;
  std::string_view bytes{};

  /// Removes the first value from a row that has one.
  [[gnu::always_inline]] static PackedValue take_from(const char*& at) {
    const auto kind = static_cast<PackedKind>(at[0]);
    std::uint32_t size = static_cast<unsigned char>(at[1]);
    at += 2;
    if (size == kLongLength) [[unlikely]] {
      std::memcpy(&size, at, sizeof size);
      at += sizeof size;
    }
    at += size;
    return {.kind = kind, .bytes = {at - size, size}};
  }

  [[gnu::always_inline]] void append_to(runtime::ByteBuffer& row) const {
    const bool is_long = bytes.size() >= kLongLength;
    char* const header = row.room(2);
    header[0] = static_cast<char>(kind);
    header[1] = static_cast<char>(is_long ? kLongLength : bytes.size());
    row.end_at(header + 2);
    if (is_long) [[unlikely]]
      row.append_bits(static_cast<std::uint32_t>(bytes.size()));
    row.append(bytes);
  }
};

/// Row::names of these texts.
void pack_names(std::string& packed, const auto& items, auto name_of) {
  packed.clear();
  core::append_varint(packed, items.size());
  for (const auto& item : items) core::append_sized(packed, std::invoke(name_of, item));
}

/// @return views of `packed`
inline std::vector<std::string_view> unpack_names(std::string_view packed) {
  core::ByteReader reader(packed);
  std::vector<std::string_view> names(reader.varint());
  for (auto& name : names) name = reader.sized();
  return names;
}

/// It follows the packed names if the row's JSON has a space after each colon and comma, as Python writes it.
inline constexpr char kSpacedNames = ' ';

struct LabelStyle {
  bool is_first = false, is_spaced = false;
};
/// The JSON before a field's value, from the brace or the comma.
std::string json_label(std::string_view name, LabelStyle style);

}  // namespace flexi::rows
