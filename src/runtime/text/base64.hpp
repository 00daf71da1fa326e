// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// Source: RFC 4648 section 4, with padding, without line breaks
std::string base64_encode(std::string_view bytes);
void append_base64(std::string& out, std::string_view bytes);
/// @return none where `text` is not exactly what base64_encode gives for some bytes: no line breaks, padded
std::optional<std::string> base64_decode(std::string_view text);
/// As programs write it: also with line breaks and indented lines, without padding, and with the URL's alphabet.
/// Source: RFC 2045 section 6.8, RFC 4648 section 5
std::optional<std::string> base64_decode_any(std::string_view text);

}  // namespace flexi::runtime
