// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "connectors/file/byte_input.hpp"
#include "connectors/file/checkpoint.hpp"
#include "connectors/file/content_hash.hpp"

namespace flexi::connectors::file {

/// The bytes of an input that are read but not yet consumed, and the Position of those that are.
/// Lifetime/threads: one thread; the file outlives it
class TextBuffer {
 public:
  TextBuffer(const OpenFile& file, ByteInput::Kind kind) : input_(file, kind) {}

  /// Reads up to a saved position. If the record before it has since been continued, it stops before that record.
  /// @return false if the content before the position has changed; cancelled if `stopping` returns true
  core::Result<bool> resume(const Position& saved, const std::function<bool()>& stopping);
  /// Invalidates text().
  /// @return whether there was more
  core::Result<bool> fill();
  std::string_view text() const { return {bytes_.get() + begin_, end_ - begin_}; }
  void consume(std::size_t bytes, std::uint64_t line_ends) {
    begin_ += bytes;
    offset_ += static_cast<std::int64_t>(bytes);
    lines_ += line_ends;
  }
  /// The last bytes consumed were a record without its end. Only resume() can tell what further bytes mean, so fill()
  /// reads none.
  void end_with_fragment(std::size_t bytes) { fragment_ = bytes; }
  /// Frees the memory while nothing arrives.
  void shrink();

  std::int64_t offset() const { return offset_; }
  std::uint64_t lines() const { return lines_; }
  Position position();
  const ByteInput& input() const { return input_; }

 private:
  void hash_consumed();
  void reallocate(std::size_t capacity);

  ByteInput input_;
  std::unique_ptr<char[]> bytes_;
  std::size_t capacity_ = 0, hashed_ = 0, begin_ = 0, end_ = 0;
  std::int64_t offset_ = 0;
  std::uint64_t lines_ = 0;
  std::size_t fragment_ = 0;
  ContentHash hash_;
  std::string tail_;
};

}  // namespace flexi::connectors::file
