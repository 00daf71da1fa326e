// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/result.hpp"
#include "rows/row.hpp"
#include "runtime/text/json.hpp"

namespace flexi::rows {

/// The error for a row that has no fields.
/// @param other_form applies unless the row begins as an object, and so has the right form but a defect
inline core::Error unless_broken_json(const Row& row, core::Error other_form) {
  if (row.is_packed() || !row.value.starts_with('{') || runtime::is_json(row.value)) return other_form;
  return core::invalid_argument("it is not a valid JSON object: check whether it has been cut off");
}

}  // namespace flexi::rows
