// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "expressions/value.hpp"

namespace flexi::expressions {

class Projection;

inline constexpr std::size_t kMaxDepth = 256;

/// Copies the text into the arena. Numbers may have any size.
/// @param cell what its strings are
/// @param wanted other members of objects are validated, but may be left out; null: none is
/// @return invalid_argument with a reason that follows the text's name: "is not JSON (…)"
core::Result<Value> parse_json(std::string_view text, Arena& arena, Value::Cell cell = Value::Cell::no,
                               const Projection* wanted = nullptr);

}  // namespace flexi::expressions
