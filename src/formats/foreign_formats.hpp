// SPDX-License-Identifier: Apache-2.0
#pragma once

// Well-known formats that cannot be written, so that lines are neither put under their names nor into their files.

#include <optional>
#include <string>
#include <string_view>

namespace flexi::formats {

struct ForeignFormat {
  bool is_text = false;   ///< so lines of text may already be in this format
  std::string refusal{};  ///< with the remedy
};

/// By the extension before that of a compression, in any case.
std::optional<ForeignFormat> foreign_format_of_path(std::string_view path);

/// Whether a file that begins like this is binary. Valid UTF-8 is binary only with a known format's signature.
bool is_binary_content(std::string_view head);

}  // namespace flexi::formats
