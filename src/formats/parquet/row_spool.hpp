// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.hpp"
#include "core/result.hpp"
#include "formats/parquet/json_tokens.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats::parquet {

/// A top-level value.
struct Field {
  std::size_t column = 0;
  Token value{};                           ///< without what it contains
  std::optional<std::string_view> cell{};  ///< the CSV cell that it was read from
};

/// Holds a file's rows until their types are known. It is first written, and then read once.
class RowSpool {
 public:
  core::Result<void> append(const std::vector<Field>& row);
  /// @param row valid until the next call @return false at the end
  core::Result<bool> next(std::vector<Field>& row);

 private:
  core::Result<bool> read_block();

  std::optional<TemporaryFile> file_;
  std::vector<std::size_t> block_sizes_;  ///< in the file
  std::string open_block_;
  std::size_t blocks_read_ = 0;
  std::int64_t read_offset_ = 0;
  std::string read_block_;
  core::ByteReader unread_{{}};
};

}  // namespace flexi::formats::parquet
