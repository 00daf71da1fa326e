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
  constexpr std::string_view kFirstLine = "line 1, ";  // the caller names the line of the file
  auto fault = runtime::json_fault(row.value);
  if (fault.starts_with(kFirstLine)) fault.erase(0, kFirstLine.size());
  return core::invalid_argument("it is not a valid JSON object" + (fault.empty() ? "" : ": " + fault));
}

}  // namespace flexi::rows
