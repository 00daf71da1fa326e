// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "tables/sync_state.hpp"

namespace flexi::tables {

/// After FROM, one row for each content that two tables do not have equally often. Every database reads this SQL.
/// @param identity expressions that are valid for both
inline std::string unequal_rows(const Names& identity, const std::string& one, const std::string& other) {
  Names values, aliases;
  for (const auto& expression : identity) {
    aliases.push_back("flexiconnect_" + std::to_string(aliases.size()));
    values.push_back(expression + " AS " + aliases.back());
  }
  const auto select = "SELECT " + comma_separated(values);
  return "(SELECT 1 AS one FROM (" + select + ", 1 AS flexiconnect_side FROM " + one + " UNION ALL " + select +
         ", -1 AS flexiconnect_side FROM " + other + ") AS b GROUP BY " + comma_separated(aliases) +
         " HAVING sum(flexiconnect_side) <> 0) AS u";
}

}  // namespace flexi::tables
