// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "drivers/endpoint/suggestion.hpp"

namespace flexi::tables {

/// " (did you mean id?). Its columns are id, name", for the end of an error about an unknown column.
inline std::string known_columns(const std::string& typed, const std::set<std::string>& columns) {
  constexpr std::size_t kMaxListBytes = 500;
  std::string list;
  for (const auto& name : columns) {
    if (!list.empty()) list += ", ";
    const bool fits = list.size() + name.size() <= kMaxListBytes;
    list += fits ? name : "...";
    if (!fits) break;
  }
  return drivers::suggestion(typed, columns) + ". Its columns are " + list;
}

}  // namespace flexi::tables
