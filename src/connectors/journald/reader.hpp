// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads one boot at a time. libsystemd would skip a boot whose clock is behind that of the entry before it.
//
// Recovery: each boot resumes after its position (positions.hpp), and a boot without one is read from its beginning. If
// the entry at a position was deleted, and the next one does not follow it directly, a loss is reported.

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/journald/journal_files.hpp"

namespace flexi::connectors::journald {

/// Lifetime/threads: one thread
class Reader {
 public:
  using Fields = JournalFiles::Fields;
  /// @param count 0: unknown
  using OnLoss = std::function<void(std::uint64_t count)>;

  /// @param directory empty: the system's journal
  Reader(std::string directory, Positions after, OnLoss on_loss)
      : directory_(std::move(directory)), positions_(std::move(after)), on_loss_(std::move(on_loss)) {}

  core::Result<void> open();
  core::Result<void> skip_to_end();
  /// @return false: there is no further entry yet
  core::Result<bool> next();
  core::Result<void> wait(std::chrono::microseconds timeout);
  std::string checkpoint() const { return positions_.encode(); }

  // Of the current entry.
  const Cursor& cursor() const { return positions_.latest(); }
  std::string field(const std::string& name) const { return files_.field(name); }
  bool read_fields(Fields& fields) const { return files_.read_fields(fields); }

 private:
  using Clock = std::chrono::steady_clock;

  core::Result<void> derive_positions();
  /// The last entries of these boots, oldest boot first.
  core::Result<std::vector<BootPosition>> ends_of(const std::set<std::string>& boots);
  /// Fills `due_`.
  core::Result<void> plan_round();
  core::Result<Cursor> next_of_boot();
  core::Result<Cursor> seek_next();
  core::Result<Cursor> begin_boot();
  void report_gap(const Cursor& deleted, const Cursor& found) const;

  const std::string directory_;
  Positions positions_;
  const OnLoss on_loss_;
  JournalFiles files_;
  std::optional<std::string> boot_;  ///< that is being read
  bool is_positioned_ = false;       ///< at the latest position, which is in that boot
  std::deque<std::string> due_;      ///< the boots that this round has yet to read
  Clock::time_point next_round_{};
};

}  // namespace flexi::connectors::journald
