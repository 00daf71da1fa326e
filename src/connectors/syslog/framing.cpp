// SPDX-License-Identifier: Apache-2.0
#include "connectors/syslog/framing.hpp"

#include <algorithm>
#include <charconv>

namespace flexi::connectors::syslog {

std::optional<Frame> Framer::take(std::string_view& input, bool has_ended) {
  if (input.empty()) return std::nullopt;
  std::size_t begin = 0, length = remaining_;
  if (!continues_) {
    const auto digits =
        static_cast<std::size_t>(std::from_chars(input.begin(), input.end(), length).ptr - input.begin());
    // A line of text may also begin with a number, so a large one counts only before a priority.
    const auto rest = input.substr(digits, 6);
    const auto priority_end = rest.find_first_not_of("0123456789", 2);
    const bool has_priority = priority_end > 2 && priority_end != rest.npos && rest[priority_end] == '>';
    if (length > 0 && digits < 10 && rest.starts_with(" <") && (length <= kMaxFrameBytes || has_priority))
      begin = digits + 1;
    else length = 0;
  }
  auto end = length > 0 ? input.npos : input.substr(0, kMaxFrameBytes).find('\n');
  // Python's handler ends its messages with NUL.
  if (length == 0) end = std::min(end, input.substr(0, std::min(end, kMaxFrameBytes)).find('\0'));
  const auto size = length > 0 ? std::min(length, kMaxFrameBytes) : std::min(end, kMaxFrameBytes - 1) + 1;
  const bool is_short = begin + size > input.size();
  if (is_short && !has_ended) return std::nullopt;
  const Frame frame{.text = input.substr(begin, size), .is_continuation = continues_, .is_cut = is_short && length > 0};
  input.remove_prefix(begin + frame.text.size());
  remaining_ = length > 0 ? length - size : 0;
  continues_ = length > 0 ? remaining_ > 0 : end == input.npos;
  return frame;
}

}  // namespace flexi::connectors::syslog
