// SPDX-License-Identifier: Apache-2.0
#include "tables/read/commit_horizon.hpp"

#include <algorithm>
#include <array>
#include <thread>

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::chrono::hours kLongestClockChange{3}, kWesternmostOffset{-12};
constexpr std::chrono::minutes kClockTolerance{5};  // a writer's clock may be so far ahead of the server's

}  // namespace

bool CommitHorizon::is_ahead_of_utc(CursorTime value) const { return value > now + kClockTolerance; }

CursorTime CommitHorizon::of_column(Type type, bool holds_local_times) const {
  // Applications take dates in their users' zones.
  if (type == Type::date) return value_before(type, start + kWesternmostOffset);
  const bool may_hold_utc = is_ambiguous(type) && !holds_local_times;
  return value_before(type, type == Type::timestamp && !may_hold_utc ? start + utc_offset : start);
}

Result<std::chrono::seconds> lowest_utc_offset(ServerTime& server, CursorTime start, std::chrono::milliseconds lag) {
  FLEXI_TRY(const auto offsets, server.utc_offsets(std::array<CursorTime, 3>{std::max(start - lag, kEarliestTime),
                                                                             start, start + kLongestClockChange}));
  const auto lowest = std::min(offsets[0], offsets[1]);
  const auto set_back = offsets[1] - offsets[2];
  if (set_back <= std::chrono::seconds(0)) return lowest;
  // The times that the clocks will repeat begin that long before the change.
  FLEXI_TRY(const auto ahead, server.utc_offsets(std::array<CursorTime, 1>{start + set_back}));
  return std::min(lowest, ahead.front());
}

/// The start of another user's transaction may be hidden, but most of them end within a moment.
Result<CommitHorizon> find_commit_horizon(ServerTime& server) {
  constexpr int kMaxPolls = 10;
  OpenTransactions transactions;
  ServerClock clock;
  for (int poll = 1;; ++poll) {
    FLEXI_TRY(clock, server.read_clock());
    transactions.update(clock);
    if (transactions.oldest_start() != CursorTime() || poll == kMaxPolls) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
  FLEXI_TRY(const auto offset, lowest_utc_offset(server, transactions.oldest_start(), {}));
  return CommitHorizon{.now = clock.now,
                       .start = transactions.oldest_start(),
                       .utc_offset = offset,
                       .has_open_transactions = !transactions.are_none_open(),
                       .is_replica = clock.is_replica};
}

}  // namespace flexi::tables
