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

/// @param charset one of the above, or UTF-16 with its byte order
/// @return invalid_argument where the system doesn't know it, and where the bytes are not written in it
core::Result<std::string> to_utf8(std::string_view bytes, const std::string& charset);

}  // namespace flexi::runtime
