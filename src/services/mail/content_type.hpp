// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::services::mail {

/// type/subtype with any parameters, each a token or a quoted string, ASCII, at most 255 characters: it may stand in a
/// header as it is.
/// Source: RFC 2045 section 5.1
bool is_content_type(std::string_view text);
/// The same as the value of a header field: a long one has a line for each parameter.
std::string folded_content_type(std::string_view text);

}  // namespace flexi::services::mail
