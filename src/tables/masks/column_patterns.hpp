// SPDX-License-Identifier: Apache-2.0
#pragma once

// A mask or an exclusion names a column exactly, or by a pattern in which `*` stands for any characters.

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

namespace flexi::tables {

inline bool is_column_pattern(std::string_view name) { return name.contains('*'); }

inline bool is_same_letter(unsigned char one, unsigned char other) { return std::tolower(one) == std::tolower(other); }

/// It ignores case, so that `*token*` also covers `apiToken`. An exact name is no pattern, and matches nothing.
inline bool pattern_matches(std::string_view pattern, std::string_view column) {
  auto star = pattern.find('*');
  if (star == pattern.npos) return false;
  if (!std::ranges::equal(pattern.substr(0, star), column.substr(0, star), is_same_letter)) return false;
  column.remove_prefix(star);
  for (pattern.remove_prefix(star + 1); (star = pattern.find('*')) != pattern.npos; pattern.remove_prefix(star + 1)) {
    const auto found = std::ranges::search(column, pattern.substr(0, star), is_same_letter);
    if (star > 0 && found.empty()) return false;
    column = {found.end(), column.end()};
  }
  return column.size() >= pattern.size() &&
         std::ranges::equal(pattern, column.substr(column.size() - pattern.size()), is_same_letter);
}

/// The column's exact name among these, or else the longest pattern that matches it. Null: there is none.
template <class Names>
const std::string* find_column_rule(const Names& names, std::string_view column) {
  const std::string* best = nullptr;
  for (const std::string& name : names) {
    if (name == column) return &name;
    if ((!best || name.size() > best->size()) && pattern_matches(name, column)) best = &name;
  }
  return best;
}

}  // namespace flexi::tables
