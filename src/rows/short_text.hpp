// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names and most values are so short that calling memcmp() costs more than comparing them.

#include <bit>
#include <cstdint>
#include <string_view>

#include "runtime/text/byte_search.hpp"

namespace flexi::rows {

/// Compares the first and the last word, which may overlap.
template <class Word>
[[gnu::always_inline]] inline bool has_same_ends(std::string_view a, std::string_view b) {
  using runtime::load_bits;
  return load_bits<Word>(a.begin()) == load_bits<Word>(b.begin()) &&
         load_bits<Word>(a.end() - sizeof(Word)) == load_bits<Word>(b.end() - sizeof(Word));
}

/// a == b
[[gnu::always_inline]] inline bool is_same_text(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  if (a.size() > 16) return a == b;
  if (a.size() >= 8) return has_same_ends<std::uint64_t>(a, b);
  if (a.size() >= 4) return has_same_ends<std::uint32_t>(a, b);
  if (a.size() >= 2) return has_same_ends<std::uint16_t>(a, b);
  return a.empty() || a.front() == b.front();
}

/// a < b
[[gnu::always_inline]] inline bool sorts_before(std::string_view a, std::string_view b) {
  if (a.size() < 8 || b.size() < 8) return a < b;
  const auto head_a = runtime::load_bits<std::uint64_t>(a.data()), head_b = runtime::load_bits<std::uint64_t>(b.data());
  return head_a == head_b ? a < b : std::byteswap(head_a) < std::byteswap(head_b);
}

}  // namespace flexi::rows
