// SPDX-License-Identifier: Apache-2.0
#pragma once

// An expression in an address, "{{ $.country }}", may contain any character that has a meaning in URLs and lists.

#include <string>
#include <string_view>
#include <vector>

namespace flexi::runtime {

/// The length of the expression that `text` starts with, up to the first "}}" outside SQL quotes. 0: there is none.
/// In a longer run of braces, the last two open it.
inline std::size_t expression_length(std::string_view text) {
  if (!text.starts_with("{{") || text.starts_with("{{{")) return 0;
  for (std::size_t at = 2; at < text.size(); ++at) {
    if (text.substr(at).starts_with("}}")) return at + 2;
    if (text[at] == '\'' || text[at] == '"') at = text.find(text[at], at + 1);
    if (at == text.npos) break;
  }
  return 0;
}

/// A text with a neutral marker in place of each expression, for code that parses or normalises it.
struct MaskedTemplate {
  static constexpr std::size_t kMaxExpressions = 16;  ///< further ones are not masked

  std::string text;
  std::vector<std::string> expressions;  ///< with their braces

  explicit MaskedTemplate(std::string_view written) {
    while (!written.empty()) {
      const auto length = expressions.size() < kMaxExpressions ? expression_length(written) : 0;
      if (length == 0) {
        text += written.front();
        written.remove_prefix(1);
        continue;
      }
      text += marker(expressions.size());
      expressions.emplace_back(written.substr(0, length));
      written.remove_prefix(length);
    }
  }

  static std::string marker(std::size_t index) { return {'\1', static_cast<char>('a' + index), '\2'}; }

  /// Puts the expressions back into any part of `text`.
  /// @param substitute if not empty, is inserted instead
  std::string unmask(std::string part, std::string_view substitute = {}) const {
    for (std::size_t i = 0; i < expressions.size(); ++i)
      if (const auto at = part.find(marker(i)); at != part.npos)
        part.replace(at, marker(i).size(), substitute.empty() ? expressions[i] : substitute);
    return part;
  }
};

inline bool has_template(std::string_view text) { return !MaskedTemplate(text).expressions.empty(); }

}  // namespace flexi::runtime
