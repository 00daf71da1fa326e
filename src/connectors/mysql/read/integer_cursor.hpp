// SPDX-License-Identifier: Apache-2.0
#pragma once

// Polls rows by an increasing integer column.
//
// Invariant: every committed row whose number is at most `last` and in no gap has been read. Rows commit in another
//   order than they draw their numbers, so a gap stays open while READ UNCOMMITTED finds a row in it. An INSERT that
//   waits for a lock has a number but no row yet, so the newest gaps also stay open for some minutes.
// Format: "number RESTARTS LAST LAST_HASH COLUMNS STORAGE [FROM TO]…", in decimal.

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include "connectors/mysql/read/scanner.hpp"

namespace flexi::connectors::mysql {

struct NumberPosition {
  struct Gap {
    std::int64_t from = 0;
    std::chrono::steady_clock::time_point found_at = std::chrono::steady_clock::now();
  };

  std::uint64_t restarts = 0;  ///< how often the numbers began again; part of each id
  std::int64_t last = std::numeric_limits<std::int64_t>::min();
  std::uint64_t last_hash = 0;             ///< of the row `last`; 0: it was deleted
  std::uint64_t columns = 0, storage = 0;  ///< hashes of the table's definition, and of its creation time and InnoDB id
  std::map<std::int64_t, Gap> gaps{};      ///< by their highest number

  bool has_rows() const { return last != std::numeric_limits<std::int64_t>::min(); }
  /// @return false: it was read before
  bool take(std::int64_t number);
  std::string str() const;
  static std::optional<NumberPosition> parse(const std::string& text);
};

core::Result<void> follow_integer_cursor(Scanner& scanner, const std::string& column, core::Intake& intake);

}  // namespace flexi::connectors::mysql
