// SPDX-License-Identifier: Apache-2.0
#pragma once

// An entry stores only the parts of its origin that expressions named when it arrived. Those that it did not have are
// stored as null, so a part that is missing altogether was not kept.

#include <span>
#include <string>
#include <string_view>

#include "core/record.hpp"

namespace flexi::pipeline {

inline bool is_origin_kept(core::Headers origin, std::string_view name) {
  for (const auto& part : origin)
    if (part.name == name) return true;
  return name == "line";  // which is in Entry::location
}

inline void add_null_origins(std::string& origin, std::span<const std::string> names) {
  for (const auto& name : names)
    if (!is_origin_kept({origin}, name)) core::append_header(origin, {.name = name});
}

}  // namespace flexi::pipeline
