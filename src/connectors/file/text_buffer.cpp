// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/text_buffer.hpp"

#include <algorithm>
#include <cstring>

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kReadBytes = 256 * 1024, kMaxTailBytes = 256;

}  // namespace

Result<bool> TextBuffer::resume(const Position& saved, const std::function<bool()>& stopping) {
  const auto record_begin = saved.offset - static_cast<std::int64_t>(saved.fragment);
  while (offset_ < record_begin) {
    if (stopping()) return core::cancelled("the source is stopping");
    FLEXI_TRY(const bool more, fill());
    if (!more) return false;
    const auto part = text().substr(0, static_cast<std::size_t>(record_begin - offset_));
    consume(part.size(), saved.hash ? 0 : static_cast<std::uint64_t>(std::ranges::count(part, '\n')));
  }
  hash_consumed();
  if (!saved.hash)
    return saved.tail <= tail_.size() &&
           checksum_of(std::string_view(tail_).substr(tail_.size() - saved.tail)) == saved.checksum;

  lines_ = saved.lines;
  for (bool more = saved.fragment > 0; more && text().size() < saved.fragment + 2;) {
    FLEXI_TRY(more, fill());
  }
  if (text().size() < saved.fragment || hash_.digest(text().substr(0, saved.fragment)) != *saved.hash) return false;
  const auto next = text().substr(saved.fragment, 2);
  const bool ends_line = next.starts_with('\n') || next.starts_with('\r') || next == std::string_view("\0\n", 2) ||
                         next == std::string_view("\0\r", 2);
  if (next.empty()) fragment_ = saved.fragment;
  if (next.empty() || ends_line) consume(saved.fragment, 0);
  return true;
}

Result<bool> TextBuffer::fill() {
  if (fragment_ > 0) return false;
  hash_consumed();
  const auto size = end_ - begin_;
  if (size + kReadBytes > capacity_) {
    reallocate(size + kReadBytes + (size > kReadBytes ? 3 * size : kReadBytes / 4));  // untouched pages cost no memory
  } else if (begin_ > 0) {
    std::memmove(bytes_.get(), bytes_.get() + begin_, size);
    hashed_ = begin_ = 0;
    end_ = size;
  }
  FLEXI_TRY(const auto count, input_.read({bytes_.get() + end_, kReadBytes}));
  end_ += count;
  return count > 0;
}

void TextBuffer::shrink() {
  hash_consumed();
  if (end_ - begin_ < kReadBytes && capacity_ > end_ - begin_) reallocate(end_ - begin_);
}

void TextBuffer::reallocate(std::size_t capacity) {
  auto bytes = std::make_unique_for_overwrite<char[]>(capacity);
  end_ = text().copy(bytes.get(), capacity);
  bytes_ = std::move(bytes);
  capacity_ = capacity;
  hashed_ = begin_ = 0;
}

void TextBuffer::hash_consumed() {
  const std::string_view consumed(bytes_.get() + hashed_, begin_ - hashed_);
  hash_.add(consumed);
  tail_.append(consumed.substr(consumed.size() - std::min(consumed.size(), kMaxTailBytes)));
  tail_.erase(0, tail_.size() - std::min(tail_.size(), kMaxTailBytes));
  hashed_ = begin_;
}

Position TextBuffer::position() {
  hash_consumed();
  return {.offset = offset_,
          .tail = tail_.size(),
          .checksum = checksum_of(tail_),
          .hash = hash_.digest(),
          .lines = lines_,
          .fragment = fragment_};
}

}  // namespace flexi::connectors::file
