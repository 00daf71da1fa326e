// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "expressions/arena.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/text/json_lexer.hpp"

namespace flexi::expressions {

/// A padded copy of a JSON text, with a bit for each quote, backslash and control character. Without the bits, the
/// search for the end of each string would have to wait for the result of the previous one.
/// Lifetime/threads: a view of the arena
class StringStops {
 public:
  StringStops(std::string_view text, Arena& arena) {
    const auto words = arena.allocate<std::uint64_t>(text.size() / kBlockBytes + 1);
    char* const copy = arena.allocate<char>(text.size() + kBlockBytes).data();
    text.copy(copy, text.size());
    std::memset(copy + text.size(), 0, kBlockBytes);

    runtime::ByteVector seen{};
    const auto last = words.size() - 1;
    for (std::size_t i = 0; i < last; ++i) words[i] = stops_in(text.data() + i * kBlockBytes, seen);
    words[last] = stops_in(copy + last * kBlockBytes, seen);
    is_ascii_ = runtime::match_mask(seen > 0x7f) == 0;
    text_ = block_ = copy;
    word_ = words.data();
    bits_ = *word_;
  }

  const char* text() const { return text_; }
  bool is_ascii() const { return is_ascii_; }

  /// As runtime::skip_plain_text().
  /// @param at after the previous result, and at most the end of the text
  [[gnu::always_inline]] const char* operator()(const char* at) {
    const char* stop = take();  // usually the opening quote
    if (stop < at) [[likely]]
      stop = take();
    while (stop < at) [[unlikely]]
      stop = take();
    return stop;
  }

 private:
  static constexpr std::size_t kBlockBytes = 64;
  static_assert(kBlockBytes >= runtime::kJsonPadding);

  [[gnu::always_inline]] static std::uint64_t stops_in(const char* block, runtime::ByteVector& seen) {
    std::uint64_t bits = 0;
#pragma GCC unroll 4
    for (std::size_t at = 0; at < kBlockBytes; at += sizeof seen) {
      const auto bytes = runtime::load_bits<runtime::ByteVector>(block + at);
      seen |= bytes;
      bits |= std::uint64_t{runtime::match_mask(runtime::kJsonSpecials(bytes))} << at;
    }
    return bits;
  }

  [[gnu::always_inline]] const char* take() {
    while (bits_ == 0) [[unlikely]] {
      block_ += kBlockBytes;
      ++word_;
      bits_ = *word_;
    }
    const char* const stop = block_ + std::countr_zero(bits_);
    bits_ &= bits_ - 1;
    return stop;
  }

  const char *text_ = nullptr, *block_ = nullptr;
  const std::uint64_t* word_ = nullptr;  ///< of `block_`
  std::uint64_t bits_ = 0;               ///< those of `word_` that have not been taken
  bool is_ascii_ = false;
};

}  // namespace flexi::expressions
