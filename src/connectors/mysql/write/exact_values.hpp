// SPDX-License-Identifier: Apache-2.0
#pragma once

// Literals of numbers and times. Even in strict mode, the server rounds most of these without a warning.
// Errors follow the quoted value: `conflict` if the column would round it, and invalid_argument if it is not of that
// type.

#include <string>
#include <string_view>

#include "connectors/mysql/catalog.hpp"

namespace flexi::connectors::mysql {

/// @param number in JSON's syntax
core::Result<void> append_number(std::string& sql, std::string_view number, const Column& column, bool may_round);
/// Converts a time with a zone to UTC.
/// @param text ISO 8601
core::Result<void> append_time(std::string& sql, std::string_view text, const Column& column, bool may_round);
/// Whether MySQL's binary JSON, which has 64-bit integers and doubles, keeps the values of all its numbers.
bool fits_binary_json(std::string_view json);
core::Error would_be_rounded(const Column& column);

}  // namespace flexi::connectors::mysql
