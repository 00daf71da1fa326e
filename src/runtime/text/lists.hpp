// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::runtime {

/// The texts between separators, empty ones included, so there is at least one.
/// @param separators each of these characters is one
std::vector<std::string_view> split(std::string_view text, std::string_view separators);

/// The texts that `text_of` gives for the items, with a separator between them.
template <class Range, class TextOf = std::identity>
std::string joined(const Range& items, const TextOf& text_of = {}, std::string_view separator = ", ") {
  std::string list;
  std::string_view before;
  for (const auto& item : items) {
    list.append(before).append(text_of(item));
    before = separator;
  }
  return list;
}

}  // namespace flexi::runtime
