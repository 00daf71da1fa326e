// SPDX-License-Identifier: Apache-2.0
#pragma once

// Escapes are written in upper case. Source: RFC 3986 section 2

#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

/// "%2F"
std::string percent_escape(char byte);
/// Encodes all but letters, digits, "-._~" and `keep`.
std::string percent_encode(std::string_view text, std::string_view keep = {});
std::string percent_encode_only(std::string_view text, std::string_view characters);
std::string percent_encode_if(std::string_view text, bool (*is_encoded)(unsigned char byte));

/// The byte of the escape that `text` starts with.
std::optional<char> leading_escape(std::string_view text);
/// Whether any '%' lacks its two hexadecimal digits.
bool has_broken_escape(std::string_view text);
/// A broken escape stays as it is, because people write file names and topics without encoding them.
std::string percent_decode(std::string_view text);
/// Likewise, and '+' is a space. Source: the URL Standard, section 5.1
std::string form_decode(std::string_view text);

}  // namespace flexi::runtime
