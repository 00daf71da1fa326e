// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::tables {

/// What to do about a key that no unique index of the table covers. The arguments are statements.
/// @param replace_primary_key empty: the table has none that the key could be meant to replace
inline std::string missing_key_advice(const std::string& add_index, const std::string& replace_primary_key) {
  if (replace_primary_key.empty()) return "To fix it: " + add_index;
  return "If the table's primary key is to stay: " + add_index +
         ". If the source's key was changed, run: " + replace_primary_key;
}

}  // namespace flexi::tables
