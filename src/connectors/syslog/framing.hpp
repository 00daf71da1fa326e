// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

namespace flexi::connectors::syslog {

/// A longer message is divided into several.
inline constexpr std::size_t kMaxFrameBytes = 256 << 10;

/// Removes one message from a TCP stream: its length, a space and its bytes, or else a line. Source: RFC 6587 section 3.4
/// @param has_ended no more input follows, so whatever there is counts @return none: it is not complete yet
std::optional<std::string_view> take_frame(std::string_view& input, bool has_ended);

}  // namespace flexi::connectors::syslog
