// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/config/spelling.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::drivers {

/// " (did you mean orders?)", for a name that a server does not have. Empty: none is near.
inline std::string suggestion(const std::string& typed, std::set<std::string> known) {
  known.erase(typed);
  const auto* nearest = runtime::nearest_name(typed, known);
  for (const auto lower = runtime::in_lower_case(typed); const auto& name : known)
    if (runtime::in_lower_case(name) == lower) nearest = &name;
  return nearest ? " (did you mean " + *nearest + "?)" : "";
}

/// For a table that create=yes cannot create.
/// @param fields of the message
inline std::string missing_upsert_field(const std::string& name, const std::vector<runtime::JsonMember>& fields) {
  std::set<std::string> names;
  for (const auto& field : fields) names.emplace(field.name);
  return "the option upsert names the field \"" + name + "\", which the message does not have" +
         suggestion(name, std::move(names));
}

}  // namespace flexi::drivers
