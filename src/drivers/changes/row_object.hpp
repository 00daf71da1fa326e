// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::drivers::changes {

/// A row of a change event as JSON.
inline std::string object_of(const std::vector<runtime::JsonMember>& members) {
  runtime::JsonWriter json;
  json.begin_object();
  for (const auto& [name, kind, text] : members)
    kind == runtime::JsonMember::Kind::string ? json.field(name, text) : json.key(name).raw(text);
  return json.end_object().take();
}

}  // namespace flexi::drivers::changes
