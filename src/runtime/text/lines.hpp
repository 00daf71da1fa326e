// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/text/lists.hpp"

namespace flexi::runtime {

/// A list in one column of a database: texts without line breaks, which stand between them.
inline std::string join_lines(const std::vector<std::string>& lines) { return joined(lines, {}, "\n"); }

/// The reverse of join_lines().
inline std::vector<std::string> split_lines(std::string_view text) {
  if (text.empty()) return {};
  const auto lines = split(text, "\n");
  return {lines.begin(), lines.end()};
}

}  // namespace flexi::runtime
