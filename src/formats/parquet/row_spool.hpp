// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/parquet/field.hpp"
#include "formats/temporary_file.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::formats::parquet {

/// Holds the parsed rows of one row group. It is first written, and then read once, which frees its memory. A copy that
/// was made between the two can be read again.
class RowSpool {
 public:
  /// @param file takes the full blocks, and outlives it; null: they stay in memory
  explicit RowSpool(ExtentFile* file = nullptr) : file_(file) {}

  /// About what append() adds to bytes().
  static std::size_t bytes_of(const std::vector<Field>& row);

  core::Result<void> append(const std::vector<Field>& row);
  /// Ends appending, and moves the last rows to the file, if there is one.
  core::Result<void> flush();
  std::size_t size() const { return rows_; }
  std::size_t bytes() const { return bytes_; }
  /// Call it size() times.
  /// @param row valid until the next call
  core::Result<void> next(std::vector<Field>& row);

 private:
  struct Block {
    std::shared_ptr<runtime::ByteBuffer> bytes{};  ///< null: they are in the file
    ExtentFile::Extent extent{};
  };

  core::Result<void> read_block();
  const Token* read_nested(const Token& value, std::uint32_t size);

  ExtentFile* file_;
  std::vector<Block> blocks_;
  std::size_t rows_ = 0, bytes_ = 0;

  std::size_t blocks_read_ = 0;
  std::string loaded_;
  std::string_view unread_;
  std::vector<Token> tokens_;
};

}  // namespace flexi::formats::parquet
