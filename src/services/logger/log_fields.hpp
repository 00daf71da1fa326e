// SPDX-License-Identifier: Apache-2.0
#pragma once

// The stored form of an entry's fields: one flat JSON object without whitespace, with each string written in one way.
// It contains no other object, so a store finds a field by searching the text.

#include "core/log_store.hpp"

namespace flexi::services::logger {

/// Nested objects become dotted names. An array that contains an object becomes a string, and anything but an object
/// the field "value".
/// @return empty if there are no fields
std::string flatten_fields(std::string_view json);

/// @param list "user=ada, status=500" @return invalid_argument for an item without "="
core::Result<std::vector<core::FieldFilter>> parse_field_filters(std::string_view list);

}  // namespace flexi::services::logger
