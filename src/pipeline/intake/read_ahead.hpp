// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the backlog of a part (parts.hpp) at its source, where more parts can share it. A backlog in the journal
// belongs to one part, and must be delivered before the number of parts can change.
//
//   - A cursor may have as many records waiting as it has finished in its last few seconds of work.
//   - The fastest destination decides, so that a slow one delays no other. Steps that are slower than it decide
//   instead.
//   - A cursor that makes no progress sets no limit, so an outage fills the journal.

#include <chrono>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "core/journal.hpp"

namespace flexi::pipeline {

struct CursorLoad {
  core::RowId id = 0;
  std::int64_t pending = 0, finished = 0;  ///< records; the latter ever
  bool is_steps = false, is_paused = false, is_failing = false;
  bool is_collecting = false;  ///< it lets its backlog grow on purpose
};

/// Lifetime/threads: one thread
class ReadAhead {
 public:
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();

  /// How many records may be read now. Call it several times a second, because it also measures the cursors.
  /// @param uncommitted records that have been read, but are not yet pending
  std::int64_t room(std::span<const CursorLoad> cursors, std::int64_t uncommitted, core::Timestamp now);

 private:
  using Duration = core::Timestamp::duration;

  /// The speed of one cursor. Its clock runs only while it has a backlog, so an idle period does not slow it down.
  class Pace {
   public:
    void observe(const CursorLoad& load, Duration elapsed);
    bool is_stalled(const CursorLoad& load) const;
    std::int64_t allowance() const { return allowance_; }

   private:
    struct Sample {
      Duration at;
      std::int64_t finished;
    };
    std::deque<Sample> samples_;  ///< when it made progress
    Duration clock_{};
    std::int64_t allowance_ = 0;
    bool had_backlog_ = false;
  };

  /// How many inputs the steps have recently needed for each record of one destination.
  class Yield {
   public:
    /// @param span the number of records to remember
    double inputs_per_record(const CursorLoad& steps, const CursorLoad& destination, std::int64_t span);

   private:
    std::optional<std::pair<std::int64_t, std::int64_t>> totals_;  ///< of inputs and records
    double inputs_ = 1, records_ = 1;
  };

  std::map<core::RowId, Pace> paces_;
  std::map<core::RowId, Yield> yields_;
  core::Timestamp observed_at_{};
};

}  // namespace flexi::pipeline
