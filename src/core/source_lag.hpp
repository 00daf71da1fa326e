// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "core/source.hpp"

namespace flexi::core {

/// Implemented by an Intake that measures its source's lag in seconds. A source that reports nothing counts as behind
/// while its batches are full.
/// Lifetime/threads: as Intake
class LagObserver {
 public:
  virtual ~LagObserver() = default;
  virtual void observe_commit_time(Timestamp time) = 0;
  virtual void observe_backlog(bool has_more) = 0;
  virtual void observe_partition_lag(std::optional<std::uint64_t> records) = 0;
};

/// When the server committed the change that is being read.
inline void report_commit_time(Intake& intake, Timestamp time) {
  if (auto* observer = dynamic_cast<LagObserver*>(&intake)) observer->observe_commit_time(time);
}

/// Whether more input is ready. Unlike Intake::report_caught_up(), `false` does not end a drain.
inline void report_backlog(Intake& intake, bool has_more) {
  if (auto* observer = dynamic_cast<LagObserver*>(&intake)) observer->observe_backlog(has_more);
}

/// As Intake::report_lag(), for this group member's partitions only.
/// @param records none: unknown
inline void report_partition_lag(Intake& intake, std::optional<std::uint64_t> records) {
  if (auto* observer = dynamic_cast<LagObserver*>(&intake)) observer->observe_partition_lag(records);
}

}  // namespace flexi::core
