// SPDX-License-Identifier: Apache-2.0
#pragma once

// Polls rows by an increasing integer column.
//
// A gap stays open while READ UNCOMMITTED finds a row in it. An INSERT that waits for a lock has a number but no row
// yet, so the newest gaps also stay open for some minutes.
//
// Format: "number RESTARTS LAST LAST_HASH COLUMNS STORAGE [FROM TO]…", in decimal.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "connectors/mysql/read/scanner.hpp"
#include "tables/read/number_cursor.hpp"

namespace flexi::connectors::mysql {

struct GapAge {
  std::chrono::steady_clock::time_point found_at = std::chrono::steady_clock::now();
};

struct NumberPosition {
  using Numbers = tables::NumberCursor<GapAge>;

  std::uint64_t restarts = 0;  ///< how often the numbers began again; part of each id
  Numbers numbers{};
  std::uint64_t last_hash = 0;             ///< of the last row; 0: it was deleted
  std::uint64_t columns = 0, storage = 0;  ///< hashes of the table's definition, and of its creation time and InnoDB id

  std::string str() const;
  static std::optional<NumberPosition> parse(const std::string& text);
};

core::Result<void> follow_integer_cursor(Scanner& scanner, const std::string& column, core::Intake& intake);

}  // namespace flexi::connectors::mysql
