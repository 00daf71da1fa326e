// SPDX-License-Identifier: Apache-2.0
#include "tables/selection.hpp"

#include <fnmatch.h>

#include <algorithm>

#include "runtime/config/typed_values.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

Selection::Selection(std::string_view include, std::string_view exclude)
    : included_(runtime::parse_list(include)), excluded_(runtime::parse_list(exclude)) {}

bool Selection::has_patterns() const { return std::ranges::any_of(included_, is_pattern); }

bool Selection::matches(std::string_view pattern, std::string_view schema, std::string_view table) {
  std::string escaped;
  for (const char c : pattern) escaped.append(c == '?' || c == '[' || c == '\\' ? "\\" : "").push_back(c);
  const auto fits = [&escaped](const std::string& name) { return ::fnmatch(escaped.c_str(), name.c_str(), 0) == 0; };
  return fits(display_name(schema, table)) ||
         (pattern.contains('.') && fits(std::string(schema) + "." + std::string(table)));
}

bool Selection::excludes(std::string_view schema, std::string_view table) const {
  return std::ranges::any_of(excluded_, [&](auto& pattern) { return matches(pattern, schema, table); });
}

bool Selection::contains(std::string_view schema, std::string_view table) const {
  const auto includes = [&](auto& pattern) {
    return matches(pattern, schema, table) && !(is_pattern(pattern) && table.starts_with("flexiconnect_"));
  };
  return std::ranges::any_of(included_, includes) && !excludes(schema, table);
}

}  // namespace flexi::tables
