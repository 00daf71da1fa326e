// SPDX-License-Identifier: Apache-2.0
#pragma once

// The horizon is the highest value of a time column that no transaction can write any more. It follows the start of the
// oldest open transaction. It stays below an hour that the clocks are about to repeat, and below a day that has not
// ended in every time zone.
//
// A column without a zone holds either the server's local times or UTC. East of UTC, only its values can tell which.

#include <chrono>
#include <span>
#include <vector>

#include "core/result.hpp"
#include "tables/read/open_transactions.hpp"

namespace flexi::tables {

/// How late a row may arrive if the server does not show the transaction that writes it.
inline constexpr std::chrono::milliseconds kBlindOverlap = std::chrono::hours(1);

class ServerTime {
 public:
  virtual ~ServerTime() = default;
  virtual core::Result<ServerClock> read_clock() = 0;
  /// How far the server's zone is ahead of UTC at each of these times.
  virtual core::Result<std::vector<std::chrono::seconds>> utc_offsets(std::span<const CursorTime> times) = 0;
};

struct CommitHorizon {
  CursorTime now{};
  CursorTime start{};                 ///< no transaction that is open, or will be, writes an earlier moment
  std::chrono::seconds utc_offset{};  ///< the lowest that the server's zone has from then on
  bool has_open_transactions = false;
  bool is_replica = false;  ///< as in ServerClock

  /// Whether of_column() depends on what the column holds.
  bool is_ambiguous(Type type) const { return type == Type::timestamp && utc_offset > std::chrono::seconds(0); }
  /// Whether a value that is read shortly after `now` cannot be a past moment in UTC.
  bool is_ahead_of_utc(CursorTime value) const;
  CursorTime of_column(Type type, bool holds_local_times) const;
};

/// The lowest offset of the server's zone that a row can have if its transaction begins at `start` or later.
/// @param lag how much a row's time may precede the start of its transaction
core::Result<std::chrono::seconds> lowest_utc_offset(ServerTime& server, CursorTime start,
                                                     std::chrono::milliseconds lag);

/// For a snapshot that begins afterwards. It may take a few seconds.
core::Result<CommitHorizon> find_commit_horizon(ServerTime& server);

}  // namespace flexi::tables
