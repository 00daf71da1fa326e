// SPDX-License-Identifier: Apache-2.0
#pragma once

// Says where a batch's records can be read again. The journal stores it in their place (BatchRow::locator).
//
// Format: "v1 " and the base64 of the fields in their order, in the primitives of core/bytes.hpp.

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// Of consecutive records of one partition.
struct BatchLocator {
  core::RowId source = 0;
  std::uint64_t partition_base = 0;
  std::uint64_t first_position = 0;  ///< PositionId::position
  std::uint64_t checksum = 0;        ///< of their ids, which cover their positions and contents
  std::uint64_t first_line = 0, last_line = 0;
  std::string file{};        ///< Location::file
  std::string settings{};    ///< SourceSpec::settings, with the format's options
  std::string checkpoint{};  ///< of the source, before the first record

  /// @return the checksum after one more record. It starts at 0
  static std::uint64_t extend(std::uint64_t checksum, const core::PositionId& id) {
    return (std::rotl(checksum, 27) ^ id.checksum) * 0x9e37'79b9'7f4a'7c15 + id.position;
  }

  std::string encode() const;
  static std::optional<BatchLocator> decode(std::string_view text);
  friend bool operator==(const BatchLocator&, const BatchLocator&) = default;
};

}  // namespace flexi::pipeline
