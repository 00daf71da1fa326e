// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/byte_input.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace flexi::connectors::file {

using core::Result;
using formats::compression_of_content;
using formats::Decompressor;
using formats::kHeadBytes;
using formats::kMagicBytes;

Result<std::size_t> ByteInput::read_raw(std::span<char> output) {
  at_end_ = false;
  if (kind_ == Kind::stream && !is_readable(file_, {})) return std::size_t{0};
  const auto count = kind_ == Kind::file ? ::pread(file_.fd(), output.data(), output.size(), position_)
                                         : ::read(file_.fd(), output.data(), output.size());
  if (count < 0 && (errno == EINTR || errno == EAGAIN)) return std::size_t{0};
  if (count < 0) return core::unavailable(std::string("can't be read: ") + std::strerror(errno));
  at_end_ = count == 0;
  position_ += count;
  return static_cast<std::size_t>(count);
}

Result<bool> ByteInput::fill(std::size_t count) {
  const auto kept = unread_.size();
  buffer_.erase(0, buffer_.size() - kept);
  buffer_.resize(kept + count);
  const auto added = read_raw(std::span(buffer_).subspan(kept));
  buffer_.resize(kept + (added ? added.value() : 0));
  unread_ = buffer_;
  if (!added) return added.error();
  return added.value() > 0;
}

Result<std::size_t> ByteInput::read(std::span<char> output) {
  constexpr std::size_t kCompressedReadBytes = 64 * 1024;
  while (!detected_) {
    FLEXI_TRY(const bool more, fill(kMagicBytes));
    const bool may_become_magic = unread_.size() < kMagicBytes && !unread_.contains('\n');
    if (more && may_become_magic) continue;
    if (unread_.empty() || (may_become_magic && !at_end_)) return std::size_t{0};
    decompressor_ = Decompressor::make(compression_of_content(unread_));
    detected_ = true;
  }
  if (!decompressor_) {
    if (unread_.empty()) return read_raw(output);
    const auto count = unread_.copy(output.data(), output.size());
    unread_.remove_prefix(count);
    return count;
  }
  for (;;) {
    const auto before = unread_.size();
    FLEXI_TRY(const auto count, decompressor_->decompress(unread_, output));
    if (count > 0) return count;
    if (unread_.size() < before) continue;
    FLEXI_TRY(const bool more, fill(kCompressedReadBytes));
    if (!more) return std::size_t{0};
  }
}

Result<void> ByteInput::check_complete() const {
  if (decompressor_ && !decompressor_->is_complete())
    return core::invalid_argument("the compressed data ends too early: the file is incomplete");
  return core::ok();
}

Result<std::string> head_of(const OpenFile& file) {
  ByteInput input(file, ByteInput::Kind::file);
  constexpr std::size_t kFirstHeadBytes = 16 << 10;  // clearing all of it would take longer than reading a small file
  std::string head;
  std::size_t size = 0;
  while (size < kHeadBytes) {
    if (size == head.size()) head.resize(size == 0 ? kFirstHeadBytes : kHeadBytes);
    const auto count = input.read(std::span(head).subspan(size));
    if (!count && size == 0) return count.error();
    if (!count || count.value() == 0) break;
    size += count.value();
  }
  head.resize(size);
  return head;
}

}  // namespace flexi::connectors::file
