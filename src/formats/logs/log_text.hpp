// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/request.hpp"

namespace flexi::formats::logs {

/// The text with NUL, and each byte that is not part of UTF-8, written as \xNN. It views `text` or `buffer`.
std::string_view as_log_text(std::string_view text, std::string& buffer);

/// RFC 3339, or the seconds, milliseconds, microseconds or nanoseconds since 1970. None without a zone, or outside 1971
/// to 2199.
std::optional<core::Timestamp> parse_log_time(std::string_view text);

}  // namespace flexi::formats::logs
