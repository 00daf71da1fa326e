// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "core/journal.hpp"
#include "core/part_checkpoint.hpp"
#include "pipeline/ids.hpp"

namespace flexi::pipeline {

/// Tells from a stored record's id which part (parts.hpp) reads its partition now. All other records go to the root,
/// where they keep their order too.
class PartRouter {
 public:
  PartRouter() = default;
  PartRouter(const core::Journal::Snapshot& stored, core::RowId flow) {
    for (const auto& source : stored.sources) {
      const auto checkpoint = core::PartCheckpoint::decode(source.checkpoint);
      if (source.flow != flow || source.retired || !checkpoint) continue;
      // A part that has not read yet does not know its partitions.
      for (std::size_t partition = 0; partition < kPartitions; ++partition)
        parts_[partition_base(source.id_seed, std::to_string(partition))] = partition % checkpoint->count;
    }
  }

  std::size_t part_for(const core::Entry& entry) const {
    const auto position = entry.input_id.empty() ? entry.position_id.position : output_position(entry.input_id);
    const auto nearest = parts_.lower_bound(position);
    return nearest != parts_.end() && position - nearest->first < kMaxOffset ? nearest->second : 0;
  }

 private:
  static constexpr std::size_t kPartitions = 4096;
  static constexpr std::uint64_t kMaxOffset = std::uint64_t{1} << 40;

  std::map<std::uint64_t, std::size_t, std::greater<>> parts_;  ///< by the base of each partition
};

}  // namespace flexi::pipeline
