// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "runtime/text/text_file.hpp"

namespace flexi::formats {

/// How a text was saved.
struct TextForm {
  runtime::TextStart start{};
  char line_end = '\n';          ///< a CR before an LF is part of the line end
  std::string charset{};         ///< empty: Unicode
  std::string likely_charset{};  ///< for the error, if it is not UTF-8 and names no charset

  /// Lines end with CR if the head has more lone CRs than LFs, as in exports for classic Mac OS.
  static TextForm of(std::string_view head, std::string charset = {});
  std::size_t unit_bytes() const { return start.encoding == runtime::Encoding::utf8 ? 1 : 2; }
  /// The code unit at a byte position.
  unsigned unit_at(std::string_view bytes, std::size_t position) const {
    const auto byte = [&](std::size_t i) {
      return static_cast<unsigned>(static_cast<unsigned char>(bytes[position + i]));
    };
    if (start.encoding == runtime::Encoding::utf8) return byte(0);
    return start.encoding == runtime::Encoding::utf16_le ? byte(0) | byte(1) << 8 : byte(0) << 8 | byte(1);
  }
  /// @param bytes start at a code unit
  /// @return the position after the first line end at or after `from`; npos if there is none
  std::size_t find_line_end(std::string_view bytes, std::size_t from) const;
  /// The bytes as UTF-8, which is not validated if they are UTF-8 already.
  /// @return none if they are not in this encoding
  std::optional<std::string_view> decode(std::string_view bytes, std::string& buffer) const;
  std::string encoding_problem() const;
  /// @param line decoded
  std::string_view without_line_end(std::string_view line) const {
    if (line.ends_with(line_end)) line.remove_suffix(1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }
};

/// None for a charset that is neither UTF-8 nor UTF-16.
std::optional<runtime::Encoding> encoding_named(std::string_view charset);

}  // namespace flexi::formats
