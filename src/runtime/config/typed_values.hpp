// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::runtime {

// Values as people type them, and as files of variables keep them.

/// Without the blanks and line ends around it.
std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n\f\v");

/// Its ASCII letters in lower case.
std::string in_lower_case(std::string_view text);

/// Trimmed, and without the quotes that Docker and others keep around a variable's value.
std::string unquoted(std::string_view text);

/// "true", "yes", "on", "1" and their opposites, in any case.
std::optional<bool> parse_switch(std::string_view text);

/// Whether a comma between these two texts is part of the entry.
using ContinuesEntry = bool (*)(std::string_view entry, std::string_view rest);

/// `a, b`, `["a", "b"]`, or one a line. A comma in quotes is the item's own; what is empty is no item.
/// @param continues is not asked within brackets, or after a quoted item. May be null
std::vector<std::string> parse_list(std::string_view text, ContinuesEntry continues = nullptr);

}  // namespace flexi::runtime
