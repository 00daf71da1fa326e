// SPDX-License-Identifier: Apache-2.0
#pragma once

// Searches that test 16 bytes at once, for texts that are too short for memchr(). None reads beyond its text.

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace flexi::runtime {

using ByteVector [[gnu::vector_size(16)]] = unsigned char;

template <class Plain>
[[gnu::always_inline]] inline Plain load_bits(const char* at) {
  Plain value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

/// One bit for each byte.
/// @param matches the result of comparing a ByteVector
[[gnu::always_inline]] inline unsigned match_mask(auto matches) {
#ifdef __SSE2__
  return static_cast<unsigned>(_mm_movemask_epi8(reinterpret_cast<__m128i>(matches)));
#else
  static_assert(std::endian::native == std::endian::little);
  using Halves [[gnu::vector_size(16)]] = std::uint64_t;
  // Each byte keeps its own bit, and the product sums the bytes.
  const Halves sums = (reinterpret_cast<Halves>(matches) & 0x8040'2010'0804'0201) * 0x0101'0101'0101'0101 >> 56;
  return static_cast<unsigned>(sums[0] | sums[1] << 8);
#endif
}

/// All of 1 to 15 bytes, some of them repeatedly.
[[gnu::always_inline]] inline ByteVector load_short(const char* at, std::size_t size) {
  using Halves [[gnu::vector_size(16)]] = std::uint64_t;
  if (size >= 8)
    return reinterpret_cast<ByteVector>(Halves{load_bits<std::uint64_t>(at), load_bits<std::uint64_t>(at + size - 8)});
  std::uint64_t half = load_bits<std::uint8_t>(at) * std::uint64_t{0x0101'0101'0101'0101};
  if (size >= 4) half = std::uint64_t{load_bits<std::uint32_t>(at)} << 32 | load_bits<std::uint32_t>(at + size - 4);
  else if (size >= 2) half = half << 16 | load_bits<std::uint16_t>(at + size - 2);
  return reinterpret_cast<ByteVector>(Halves{half, half});
}

/// @param matches compares a ByteVector, as in `(bytes < ' ') | (bytes == '"')`
[[gnu::always_inline]] inline bool has_byte(std::string_view text, auto matches) {
  const char* at = text.data();
  if (text.size() < sizeof(ByteVector)) return !text.empty() && match_mask(matches(load_short(at, text.size()))) != 0;
  const char* const last = at + text.size() - sizeof(ByteVector);
  auto found = matches(load_bits<ByteVector>(last));
  for (; at < last; at += sizeof(ByteVector)) found |= matches(load_bits<ByteVector>(at));
  return match_mask(found) != 0;
}

/// Visits the address of each occurrence, in order.
[[gnu::always_inline]] inline void for_each_occurrence(std::string_view text, char wanted, auto visit) {
  const char *at = text.data(), *const end = at + text.size();
  if (text.size() < sizeof(ByteVector)) {
    for (; at != end; ++at)
      if (*at == wanted) visit(at);
    return;
  }
  for (const char* const last = end - sizeof(ByteVector); at != end;) {
    const char* const block = at < last ? at : last;
    auto mask = match_mask(load_bits<ByteVector>(block) == static_cast<unsigned char>(wanted)) >> (at - block);
    for (; mask != 0; mask &= mask - 1) visit(at + std::countr_zero(mask));
    at = block + sizeof(ByteVector);
  }
}

/// Matches what a JSON string must escape.
inline constexpr auto kJsonSpecials = [](ByteVector bytes) { return (bytes < ' ') | (bytes == '"') | (bytes == '\\'); };

}  // namespace flexi::runtime
