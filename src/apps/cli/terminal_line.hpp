// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstddef>
#include <string>

namespace flexi::apps::cli {

/// Cuts a progress line to the width of the terminal on standard error, because a wrapped line cannot be erased.
inline std::string within_terminal(std::string line) {
  constexpr std::size_t kMargin = 3;  // for the cursor, and the echo of Ctrl-C
  winsize window{};
  if (::ioctl(STDERR_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_col <= kMargin) return line;
  std::size_t size = window.ws_col - kMargin;
  if (line.size() <= size) return line;
  while (size > 0 && (line[size] & 0xC0) == 0x80) --size;  // within a UTF-8 character
  return line.substr(0, size);
}

}  // namespace flexi::apps::cli
