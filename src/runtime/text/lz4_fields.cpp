// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/lz4_fields.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

#include "runtime/text/byte_search.hpp"

namespace flexi::runtime {

namespace {

constexpr std::size_t kLz4MinMatch = 4, kLz4MaxOffset = 65'535, kLz4MaxInToken = 15;
/// So many bytes are compared or copied at once.
constexpr std::size_t kLz4Stride = 2 * sizeof(ByteVector);

/// The part of a length that its token does not hold.
[[gnu::always_inline]] inline char* write_lz4_length(char* to, std::size_t length) {
  constexpr std::size_t kMaxInByte = 255;
  for (; length >= kLz4MaxInToken + kMaxInByte; length -= kMaxInByte) [[unlikely]]
    *to++ = static_cast<char>(kMaxInByte);
  *to = static_cast<char>(length - kLz4MaxInToken);
  return to + (length >= kLz4MaxInToken ? 1 : 0);
}

[[gnu::always_inline]] inline char* write_lz4_token(char* to, std::size_t literals, std::size_t match) {
  *to = static_cast<char>(std::min(literals, kLz4MaxInToken) << 4 | std::min(match, kLz4MaxInToken));
  return write_lz4_length(to + 1, literals);
}

/// @param literals at least a stride of the input follows them
[[gnu::always_inline]] inline char* write_lz4_sequence(char* to, std::string_view literals, std::uint16_t offset,
                                                       std::size_t match) {
  static_assert(std::endian::native == std::endian::little);
  to = write_lz4_token(to, literals.size(), match - kLz4MinMatch);
  if (literals.size() <= kLz4Stride) std::memcpy(to, literals.data(), kLz4Stride);
  else std::memcpy(to, literals.data(), literals.size());
  to += literals.size();
  std::memcpy(to, &offset, sizeof offset);
  return write_lz4_length(to + sizeof offset, match - kLz4MinMatch);
}

/// One bit for each of 64 bytes.
[[gnu::always_inline]] inline std::uint64_t comma_mask(const char* at) {
  const auto part = [at](int start) {
    return std::uint64_t{match_mask(load_bits<ByteVector>(at + start) == ',')} << start;
  };
  return part(0) | part(16) | part(32) | part(48);
}

/// @param limit no stride but the first begins at or after it
[[gnu::always_inline]] inline std::size_t count_same_bytes(const char* at, const char* earlier, const char* limit) {
  const auto same = [=](std::size_t start) {
    return match_mask(load_bits<ByteVector>(at + start) == load_bits<ByteVector>(earlier + start));
  };
  for (std::size_t count = 0;; count += kLz4Stride) {
    const std::uint32_t mask = same(count) | same(count + sizeof(ByteVector)) << sizeof(ByteVector);
    if (mask != UINT32_MAX) return count + static_cast<std::size_t>(std::countr_one(mask));
    if (at + count + kLz4Stride >= limit) return count + kLz4Stride;
  }
}

}  // namespace

std::size_t compress_lz4_fields(std::string_view input, char* block) {
  // The margin holds a mask, a stride, and the literals with which a block must end.
  constexpr std::size_t kMaskBytes = 64, kMarginBytes = 128, kHashBits = 12;
  std::array<std::uint32_t, 1 << kHashBits> last_seen{};
  const char *const begin = input.data(), *const limit = input.end() - std::min(input.size(), kMarginBytes);
  const char* unwritten = begin;
  char* to = block;
  for (const char* part = begin; part < limit; part += kMaskBytes) {
    for (auto commas = comma_mask(part); commas != 0; commas &= commas - 1) {
      const char* const at = part + std::countr_zero(commas);
      auto& seen = last_seen[load_bits<std::uint64_t>(at) * 0x9e37'79b9'7f4a'7c15 >> (64 - kHashBits)];
      const char* const earlier = begin + seen;
      seen = static_cast<std::uint32_t>(at - begin);
      const auto offset = static_cast<std::size_t>(at - earlier);
      if (at < unwritten || offset == 0 || offset > kLz4MaxOffset) continue;
      const auto match = count_same_bytes(at, earlier, limit);
      if (match < kLz4MinMatch) continue;
      to = write_lz4_sequence(to, {unwritten, at}, static_cast<std::uint16_t>(offset), match);
      unwritten = at + match;
    }
  }
  to = write_lz4_token(to, static_cast<std::size_t>(input.end() - unwritten), 0);
  return static_cast<std::size_t>(std::copy(unwritten, input.end(), to) - block);
}

}  // namespace flexi::runtime
