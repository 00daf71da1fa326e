// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which of several rows with one key a run keeps. Equal rows are one row. Of rows that differ, one can win only if they
// are in different files or pages. Memory does not grow with the keys, which are sorted in temporary files.

#include <cstdint>
#include <span>
#include <string>

#include "rows/row_spool.hpp"
#include "tables/sync_state.hpp"

namespace flexi::engine {

struct Precedence {
  tables::Names key{};
  std::string version_field{};   ///< the row with the highest time or number wins, and NULL is the lowest
  bool later_wins = false;       ///< at a tie, or without that field. Otherwise rows that differ are in conflict
  bool keeps_versions = false;   ///< rows compete only if they have the same version
  bool keeps_conflicts = false;  ///< instead of failing, for a file, which takes any rows
  bool is_primary_key = false;   ///< as in tables::repeated_key_error()
  std::span<const std::int64_t> page_starts{};  ///< how many rows precede each page. Empty: the rows are of files
};

/// @return whether a row has the field; or invalid_argument for a word among its times or numbers, which would make
///   its column text
core::Result<bool> check_versions(const rows::RowSpool& rows, const std::string& field);

/// Nobody else may be using the rows.
/// @return how many it has removed; or invalid_argument, with the places of two rows that are in conflict
core::Result<std::int64_t> remove_superseded_rows(rows::RowSpool& rows, const Precedence& precedence);

}  // namespace flexi::engine
