// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

/// Where a text stops being one JSON value, and by what: "line 3, column 14: a comma before } is not allowed". Of the
/// text no more than one character is repeated. Slower than a parser: for what one has refused.
/// @return empty where nothing is wrong
std::string json_fault(std::string_view text);

/// `message` with the same behind it.
std::string with_json_fault(std::string message, std::string_view text);

/// The same for one line of a file, whose number only the caller knows: "MESSAGE: column 14: …".
std::string with_json_line_fault(std::string message, std::string_view line);

}  // namespace flexi::runtime
