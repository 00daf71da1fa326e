// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::runtime {

// Charsets beside UTF-8 and UTF-16 that are read, by their names in lower case.

/// One that has a character for each byte, as "iso-8859-1": nothing tells it from another but its name.
bool is_one_byte_charset(std::string_view name);
/// One of Eastern Asia.
bool is_many_byte_charset(std::string_view name);

/// Appends the bytes as UTF-8, as far as they are whole characters of the charset.
/// @param charset one of the above, or UTF-16 with its byte order
/// @return how many bytes that is; 0 if the system does not know the charset
std::size_t append_as_utf8(std::string& utf8, std::string_view bytes, std::string_view charset);
/// @return invalid_argument unless that converts all of them
core::Result<std::string> to_utf8(std::string_view bytes, std::string_view charset);

}  // namespace flexi::runtime
