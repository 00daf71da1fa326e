// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>
#include <vector>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// The records that a consumer group had committed, but perhaps not acknowledged, when its source was divided into
/// parts. These start at the group's offsets. From then on their checkpoints are exact, so they store no ids.
/// Lifetime/threads: the source's thread
class FormerGroupIds {
 public:
  FormerGroupIds() = default;
  explicit FormerGroupIds(std::vector<core::SeenRow> rows) : rows_(std::move(rows)) {}

  /// @param source the first call forgets the ids that are not ahead of its checkpoint
  bool contains(const core::PositionId& id, const core::SourceRow& source) {
    return !(rows_.empty() && ahead_.empty()) && find(id, source);
  }

 private:
  bool find(const core::PositionId& id, const core::SourceRow& source);
  void keep_ahead_of(const core::SourceRow& source);

  std::vector<core::SeenRow> rows_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> ahead_;  ///< sorted
};

}  // namespace flexi::pipeline
