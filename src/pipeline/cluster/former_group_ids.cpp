// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/former_group_ids.hpp"

#include <algorithm>
#include <map>

#include "core/part_checkpoint.hpp"
#include "pipeline/ids.hpp"

namespace flexi::pipeline {

bool FormerGroupIds::find(const core::PositionId& id, const core::SourceRow& source) {
  if (!rows_.empty()) keep_ahead_of(source);
  return std::ranges::binary_search(ahead_, std::pair(id.position, id.checksum));
}

void FormerGroupIds::keep_ahead_of(const core::SourceRow& source) {
  constexpr std::uint64_t kPartitionWidth = std::uint64_t{1} << 44;  // partitions have random bases
  const auto checkpoint = core::PartCheckpoint::decode(source.checkpoint).value();
  // What a part has passed under an earlier group's name is no redelivery when a new group reads it again.
  std::map<std::int32_t, std::int64_t> furthest;
  for (const auto& [key, offset] : checkpoint.offsets)
    furthest[key.partition] = std::max(furthest[key.partition], offset);
  for (const auto& [partition, offset] : furthest) {
    const auto next = partition_base(source.id_seed, std::to_string(partition)) + static_cast<std::uint64_t>(offset);
    for (const auto& row : rows_)
      for (const auto& id : row.ids)
        if (id.position - next < kPartitionWidth) ahead_.emplace_back(id.position, id.checksum);
  }
  std::ranges::sort(ahead_);
  rows_.clear();
}

}  // namespace flexi::pipeline
