// SPDX-License-Identifier: Apache-2.0
// Says which records of a part's partitions a batch has. A shared journal stores it in their place (BatchRow::locator).
//
// Format: "p1 " and the base64 of the source, the fingerprints and the fields of each run, in the primitives of
// core/bytes.hpp.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"

namespace flexi::pipeline {

struct PartLocator {
  /// Consecutive offsets.
  struct Run {
    std::int32_t partition = 0;
    std::uint64_t base = 0;  ///< partition_base()
    std::int64_t first = 0, count = 0;
  };

  core::RowId source = 0;  ///< the root
  /// The low three bytes of each id's checksum. With one checksum for all, compaction would void the whole batch.
  std::string fingerprints{};
  std::vector<Run> runs{};

  void add(const std::string& partition, std::uint64_t base, const core::PositionId& id);
  /// Whether the batch's record at `index` had this id's content.
  bool matches(std::size_t index, const core::PositionId& id) const;
  std::string encode() const;
  static std::optional<PartLocator> decode(std::string_view text);
};

}  // namespace flexi::pipeline
