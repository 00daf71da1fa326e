// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>

#include "connectors/file/open_file.hpp"
#include "formats/compression.hpp"
#include "formats/record_parser.hpp"

namespace flexi::connectors::file {

/// The bytes of a file or stream from its start, decompressed if they begin like gzip or zstd data.
/// Lifetime/threads: one thread; the file outlives it
class ByteInput {
 public:
  enum class Kind { file, stream };
  ByteInput(const OpenFile& file, Kind kind) : file_(file), kind_(kind) {}

  /// Does not block.
  /// @return 0 if there is nothing more for now; invalid_argument for damaged data, otherwise unavailable
  core::Result<std::size_t> read(std::span<char> output);
  /// Whether the last read() met the end of the file, or a stream without a writer.
  bool at_end() const { return at_end_; }
  /// At the end: invalid_argument if compressed data is cut short.
  core::Result<void> check_complete() const;
  bool is_compressed() const { return decompressor_ != nullptr; }
  /// In the file itself.
  std::int64_t position() const { return position_; }

 private:
  core::Result<std::size_t> read_raw(std::span<char> output);
  /// @return whether there was more
  core::Result<bool> fill(std::size_t count);

  const OpenFile& file_;
  const Kind kind_;
  std::int64_t position_ = 0;
  bool at_end_ = false, detected_ = false;
  std::unique_ptr<formats::Decompressor> decompressor_;
  std::string buffer_;
  std::string_view unread_;  ///< the end of buffer_
};

/// The first kHeadBytes bytes of a file's text.
core::Result<std::string> head_of(const OpenFile& file);

}  // namespace flexi::connectors::file
