// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/disk_space.hpp"
#include "core/error.hpp"
#include "core/journal.hpp"

namespace flexi::pipeline {

/// Decides what gives way as the journal's disk fills, so that deliveries can always be committed.
///
///   free space below   effect
///   1.5 reserves       retained messages are deleted
///   1 reserve          a flow that has a backlog takes no input
///   0.5 reserves       no flow takes input, and a destination with many dead letters stops
class DiskReserve {
 public:
  /// What a dead letter occupies beside its record: the reason, the row and its index entries.
  static constexpr std::size_t kDeadLetterBytes = 256;

  explicit DiskReserve(const core::Journal& journal) : space_(journal.space()) {}

  bool allows_history() const { return space_.free_bytes >= bytes() + bytes() / 2; }
  /// A small backlog may always grow, or steps could never work off their own.
  bool allows_growth_of(std::int64_t backlog_bytes) const {
    return space_.free_bytes >= bytes() || backlog_bytes < space_.commit_bytes;
  }
  bool allows_input() const { return space_.free_bytes >= bytes() / 2; }
  /// Whether all that a flow has in memory would fit many times over.
  bool allows_large_commits() const { return space_.free_bytes >= 4 * kMaxBytes; }
  /// Dead letters are not compressed, so they can outgrow the backlog that they came from.
  bool is_taken_by_dead_letters(const core::CursorCounts& counts) const {
    if (allows_input() || counts.dead == 0) return false;
    const auto record_bytes = counts.held_bytes / (counts.dead + counts.delayed);
    return counts.dead * (record_bytes + std::int64_t{kDeadLetterBytes}) > bytes() / 4;
  }

 private:
  static constexpr std::int64_t kMinBytes = 2 << 20, kMaxBytes = 64 << 20;

  std::int64_t bytes() const { return std::clamp((space_.used_bytes + space_.free_bytes) / 4, kMinBytes, kMaxBytes); }

  core::DiskSpace space_;
};

/// @param consequence what happens, and what to do
inline core::Error disk_nearly_full(const std::string& consequence) {
  auto error = core::unavailable("the data folder's disk is nearly full, so " + consequence);
  error.retry_after = std::chrono::seconds(5);
  error.answered = true;  // the transport is not at fault, and other actions still use it
  error.code = core::kDiskFull;
  return error;
}

}  // namespace flexi::pipeline
