// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

namespace flexi::connectors::syslog {

/// A longer message is divided into several.
inline constexpr std::size_t kMaxFrameBytes = 256 << 10;

struct Frame {
  std::string_view text{};
  bool is_continuation = false;  ///< a further part of a long message
  bool is_cut = false;           ///< the stream ended before the length that it announced
};

/// Splits a TCP stream into messages: each is its length, a space and its bytes, or else a line. Source: RFC 6587
/// section 3.4
class Framer {
 public:
  /// Removes one frame.
  /// @param has_ended no more input follows, so whatever there is counts
  /// @return none: it is not complete yet
  std::optional<Frame> take(std::string_view& input, bool has_ended);

 private:
  bool continues_ = false;
  std::size_t remaining_ = 0;  ///< of a long message that has a length
};

}  // namespace flexi::connectors::syslog
