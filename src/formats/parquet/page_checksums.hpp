// SPDX-License-Identifier: Apache-2.0
#pragma once

// DuckDB ignores the CRC-32 of pages, which Spark and other writers add.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/result.hpp"
#include "formats/parquet/session.hpp"

namespace flexi::formats::parquet {

struct PageHeader {
  std::uint64_t header_bytes = 0;
  std::uint32_t data_bytes = 0;
  std::optional<std::uint32_t> crc{};

  /// @return none if it is incomplete, or has a type that no page header has
  static std::optional<PageHeader> parse(std::string_view bytes);
};

/// Reads the whole file if its first page has a checksum. Damaged headers are left to the decoder.
/// @return invalid_argument
core::Result<void> verify_page_checksums(int fd, Session& session);

}  // namespace flexi::formats::parquet
