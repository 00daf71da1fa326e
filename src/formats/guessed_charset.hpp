// SPDX-License-Identifier: Apache-2.0
#pragma once

// Excel saves CSV in the code page of its system, and does not say which. uchardet guesses it from the letters.

#include <memory>
#include <string>
#include <string_view>

#include "formats/record_parser.hpp"

namespace flexi::formats {

/// The only charset that is read without being named.
inline constexpr std::string_view kWesternCharset = "windows-1252";

/// @param head its end may cut a character
/// @return a value for the option `charset`; empty if the text is Unicode or resembles none
std::string guess_charset(std::string_view head, const TextForm& form);
/// Reports the guess, and fails at a later row that is UTF-8.
std::unique_ptr<RecordParser> with_charset_check(std::unique_ptr<RecordParser> csv);

}  // namespace flexi::formats
