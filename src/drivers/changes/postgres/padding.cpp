// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/padding.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <charconv>
#include <cstdint>

namespace flexi::drivers::changes {

namespace {

/// Batches are limited in bytes, so a row must not stand for a much larger one. Stored rows rely on at least this.
constexpr std::size_t kMaxRowPadding = 256;
/// Codes, such as those of countries, fill their columns.
constexpr std::size_t kMinTrimmedWidth = 8;

std::string_view without_padding(std::string_view text) {
  constexpr std::string_view kWord = "        ";
  while (text.ends_with(kWord)) text.remove_suffix(kWord.size());
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

}  // namespace

std::size_t padded_width(std::string_view native_type) {
  constexpr std::string_view kPrefix = "character(";
  if (!native_type.starts_with(kPrefix)) return 0;
  std::size_t width = 0;
  const char* end = native_type.data() + native_type.size();
  const std::string_view rest(std::from_chars(native_type.data() + kPrefix.size(), end, width).ptr, end);
  const bool is_scalar = rest == ")" || rest.starts_with(") COLLATE ");
  return is_scalar && width <= kMaxRowPadding ? width : 0;
}

PaddingRemover::PaddingRemover(std::span<const std::string> native_types) {
  std::size_t total = 0;
  for (std::size_t i = 0; i < native_types.size(); ++i) {
    const auto width = padded_width(native_types[i]);
    if (width < kMinTrimmedWidth || total + width > kMaxRowPadding) continue;
    total += width;
    widths_.resize(i);
    widths_.push_back(width);
  }
}

std::string_view PaddingRemover::apply(std::string_view row) {
  constexpr std::size_t kSizeBytes = sizeof(std::int32_t);
  if (widths_.empty()) return row;
  if (buffer_.size() < row.size()) buffer_.resize(row.size());
  char* out = buffer_.data();
  std::size_t copied = 0, next = sizeof(std::int16_t);
  for (const auto width : widths_) {
    const auto start = next + kSizeBytes;
    if (start > row.size()) return row;
    const auto size = boost::endian::load_big_s32(reinterpret_cast<const unsigned char*>(&row[next]));
    next = start + static_cast<std::size_t>(std::max(size, 0));  // NULL has the size -1
    if (next > row.size()) return row;
    if (width == 0 || next - start != width) continue;
    const auto kept = without_padding(row.substr(start, width)).size();
    out += row.copy(out, start + kept - copied, copied);
    auto* new_size = reinterpret_cast<unsigned char*>(out - kept - kSizeBytes);
    boost::endian::store_big_s32(new_size, static_cast<std::int32_t>(kept));
    copied = next;
  }
  out += row.copy(out, row.size() - copied, copied);
  return {buffer_.data(), out};
}

}  // namespace flexi::drivers::changes
