// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "expressions/arena.hpp"

namespace flexi::expressions {

/// Before 3.45, SQLite compares the names in JSON without decoding them, so '$.straße' misses "stra\u00dfe".
/// @return the JSON with those names decoded that occur in `expression`; all else keeps its spelling
std::string_view decode_names(std::string_view json, std::string_view expression, Arena& arena);

}  // namespace flexi::expressions
