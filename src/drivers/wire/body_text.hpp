// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::drivers::wire {

/// A body as an ordinary program sends it: packed (gzip, deflate), with a byte order mark, in UTF-16 or in an older
/// charset. What its bytes say goes before what is said of them: many programs name an encoding that they don't use.
/// @param max_bytes of the text
/// @param buffer    holds the text where it is not the body itself
/// @return          the body as UTF-8; or invalid_argument, which says what is not understood. What is no text at all
/// comes back as it is
core::Result<std::string_view> body_text(std::string_view body, std::string_view content_type,
                                         std::string_view content_encoding, std::size_t max_bytes, std::string& buffer);

}  // namespace flexi::drivers::wire
