// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "core/journal.hpp"

namespace flexi::pipeline {

/// Finds the steps and destinations that turn every message into a dead letter. They have no backlog and no failed
/// attempt, so nothing else shows that no data moves.
/// Lifetime/threads: any thread
class RejectionStreaks {
 public:
  void count(const core::Transaction& committed);
  /// DestinationStatus::rejection. It ends with a delivery, or when the dead letters are replayed or discarded.
  std::string describe(const core::CursorRow& cursor) const;

 private:
  struct Streak {
    std::int64_t length = 0;
    std::string last_reason;
  };

  mutable std::mutex mutex_;
  std::map<core::RowId, Streak> streaks_;  ///< by cursor
};

}  // namespace flexi::pipeline
