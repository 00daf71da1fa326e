// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/result.hpp"
#include "rows/row.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_fault.hpp"

namespace flexi::rows {

/// The error for a row that has no fields.
/// @param other_form applies unless the row begins as an object, and so has the right form but a defect
inline core::Error unless_broken_json(const Row& row, core::Error other_form) {
  if (row.is_packed() || !row.value.starts_with('{') || runtime::is_json(row.value)) return other_form;
  return core::invalid_argument(runtime::with_json_line_fault("it is not a valid JSON object", row.value));
}

}  // namespace flexi::rows
