// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "runtime/config/spelling.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::drivers {

/// " (did you mean orders?)", for a name that a server does not have. Empty: none is near.
inline std::string suggestion(const std::string& typed, std::set<std::string> known) {
  known.erase(typed);
  const auto* nearest = runtime::nearest_name(typed, known);
  for (const auto lower = runtime::in_lower_case(typed); const auto& name : known)
    if (runtime::in_lower_case(name) == lower) nearest = &name;
  return nearest ? " (did you mean " + *nearest + "?)" : "";
}

}  // namespace flexi::drivers
