// SPDX-License-Identifier: Apache-2.0
#include "connectors/syslog/framing.hpp"

#include <algorithm>
#include <charconv>

namespace flexi::connectors::syslog {

std::optional<std::string_view> take_frame(std::string_view& input, bool has_ended) {
  if (input.empty()) return std::nullopt;
  std::size_t size = 0;
  const auto digits = static_cast<std::size_t>(std::from_chars(input.begin(), input.end(), size).ptr - input.begin());
  // A line of text may also begin with a number.
  const bool is_counted = size > 0 && size <= kMaxFrameBytes && digits < 10 && input.substr(digits).starts_with(" <");
  const auto begin = is_counted ? digits + 1 : 0;
  if (!is_counted) size = std::min(input.substr(0, kMaxFrameBytes).find('\n'), kMaxFrameBytes - 1) + 1;
  // Python's handler ends its messages with NUL.
  if (const auto nul = is_counted ? input.npos : input.substr(0, size).find('\0'); nul != input.npos) size = nul + 1;
  if (begin + size > input.size() && !has_ended) return std::nullopt;
  const auto frame = input.substr(begin, size);
  input.remove_prefix(begin + frame.size());
  return frame;
}

}  // namespace flexi::connectors::syslog
