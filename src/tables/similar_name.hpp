// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>

#include "runtime/text/search_terms.hpp"

namespace flexi::tables {

inline std::string with_underscores(std::string name) {
  std::ranges::replace(name, ' ', '_');
  std::ranges::replace(name, '-', '_');
  return name;
}

/// The same for names that differ only in case, spaces and hyphens.
inline std::string loose_name(std::string_view name) { return with_underscores(runtime::folded(name)); }

/// The only column whose name differs from `name` at most in case, spaces and hyphens. Null: none does, or several.
template <class Columns, class NameOf>
const typename Columns::value_type* find_similar_name(const Columns& columns, std::string_view name, NameOf name_of) {
  const auto wanted = loose_name(name);
  const auto matches = [&](const auto& column) { return loose_name(std::invoke(name_of, column)) == wanted; };
  if (std::ranges::count_if(columns, matches) != 1) return nullptr;
  return &*std::ranges::find_if(columns, matches);
}

/// The column of exactly this name, or else a similar one.
template <class Columns, class NameOf>
const typename Columns::value_type* find_name(const Columns& columns, std::string_view name, NameOf name_of) {
  const auto exact = std::ranges::find(columns, name, name_of);
  return exact != columns.end() ? &*exact : find_similar_name(columns, name, name_of);
}

}  // namespace flexi::tables
