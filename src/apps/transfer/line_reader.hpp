// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps::transfer {

/// A file's lines, one at a time, of at most kMaxLineBytes each, as they were before an editor saved them: in UTF-8 without a byte-order mark,
/// ended by a line feed, none of them empty.
/// Lifetime/threads: one thread
class LineReader {
 public:
  /// @return not_found; unavailable
  static core::Result<std::unique_ptr<LineReader>> open(const std::string& file);
  /// @return with its end, valid until the next is read; none at the end; invalid_argument for one that is too long, or no text
  core::Result<std::optional<std::string_view>> next();
  /// Bytes read, and lines.
  std::uint64_t offset() const { return offset_; }
  std::uint64_t number() const { return number_; }
  std::uint64_t size() const { return size_; }
  /// What was read was otherwise in the file: offset() is no place there.
  bool edited() const { return edited_; }
  /// The last line had no end: the file may have been cut short there.
  bool has_no_end() const { return has_no_end_; }

 private:
  LineReader(std::ifstream in, std::uint64_t size) : in_(std::move(in)), size_(size) {}
  /// @return bytes of the next line, its end included; 0 where there is none
  core::Result<std::size_t> find_end();
  /// @return whether there was more
  core::Result<bool> read_more();

  std::ifstream in_;
  std::uint64_t size_;
  std::optional<runtime::TextStart> start_;
  std::string rest_;         ///< of UTF-16, a character's beginning
  std::string buffer_;       ///< what was read and is not given yet, from position_
  std::size_t position_ = 0;
  std::uint64_t offset_ = 0, number_ = 0;
  bool edited_ = false, has_no_end_ = false;
};

}  // namespace flexi::apps::transfer
