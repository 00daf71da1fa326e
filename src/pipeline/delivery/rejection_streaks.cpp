// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/rejection_streaks.hpp"

#include <algorithm>

namespace flexi::pipeline {

void RejectionStreaks::count(const core::Transaction& committed) {
  const std::lock_guard lock(mutex_);
  for (const auto& row : committed.held) {
    if (row.state != core::HeldRow::State::dead) continue;
    auto& streak = streaks_[row.cursor];
    ++streak.length;
    streak.last_reason = row.reason;
  }
  for (const auto& change : committed.changes)
    if (change.added.delivered > 0) streaks_.erase(change.cursor);
}

std::string RejectionStreaks::describe(const core::CursorRow& cursor) const {
  constexpr std::int64_t kMinLength = 5;
  const std::lock_guard lock(mutex_);
  const auto found = streaks_.find(cursor.id);
  const auto streak = found == streaks_.end() ? Streak() : found->second;
  // Without any delivery, the counts alone show the streak, also after a restart.
  const auto length = cursor.counts.delivered == 0 ? cursor.counts.dead : std::min(streak.length, cursor.counts.dead);
  if (length < kMinLength || cursor.parked) return {};
  const auto reason = streak.last_reason.empty() ? "`flexiconnect dlq list` shows why" : streak.last_reason;
  return "the last " + std::to_string(length) + " messages became dead letters: " + reason;
}

}  // namespace flexi::pipeline
