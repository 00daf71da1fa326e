// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "core/result.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::formats::fields {

/// Replaces `json` by an object of strings. A repeated name becomes an array, at the place of its first value.
/// @return invalid_argument if a name or a value is not UTF-8
core::Result<void> write_cell_object(std::span<const runtime::JsonMember> cells, std::string& json);

}  // namespace flexi::formats::fields
