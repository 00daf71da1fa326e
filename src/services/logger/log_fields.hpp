// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored form of an entry's fields: one flat JSON object without whitespace, with each string written in one way.
// It contains no other object, so a store finds a field by searching the text.

#include "core/log_store.hpp"
#include "runtime/text/field_condition.hpp"

namespace flexi::services::logger {

/// Nested objects become dotted names. An array that contains an object becomes a string, and anything but an object
/// the field "value".
/// @return empty if there are no fields
std::string flatten_fields(std::string_view json);

using FieldComparisons = std::vector<runtime::FieldCondition>;

struct FieldSearch {
  std::vector<core::FieldFilter> filters{};  ///< for the store; of a comparison, only that the field exists
  FieldComparisons comparisons{};            ///< checked on what the store finds
};

/// @param list "user=ada, status>=500"
/// @return invalid_argument for an item that is not a condition
core::Result<FieldSearch> parse_field_filters(std::string_view list);

bool meets_comparisons(const core::LogEntry& entry, const FieldComparisons& comparisons);

}  // namespace flexi::services::logger
