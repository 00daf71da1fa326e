// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::runtime {

// Files that people save: editors put a byte-order mark before the text, write it as UTF-16, or end its lines in their
// own way.

enum class Encoding { utf8, utf16_le, utf16_be };

/// How a text is encoded, by its byte-order mark, or else by the zero bytes that UTF-16 has and text has not.
struct TextStart {
  Encoding encoding = Encoding::utf8;
  std::size_t mark_bytes = 0;  ///< the text begins behind them
};
TextStart start_of_text(std::string_view bytes);

/// Its name for append_as_utf8().
std::string_view charset_of(Encoding encoding);

/// Of bytes that are no UTF-8, as of an older code page.
enum class OtherBytes { refuse, keep };

/// A saved text in UTF-8, without its byte-order mark. Line ends stay as they are, but for lone carriage returns, which
/// few programs know.
/// @return invalid_argument that names line, column and value of the first byte that is no text
core::Result<std::string> decode_text(std::string bytes, OtherBytes others = OtherBytes::refuse);

/// "line 3, column 14": where `offset` stands in UTF-8 text, both from 1, the column in characters.
std::string place_in(std::string_view text, std::size_t offset);

/// A whole file, as decode_text() has it. "~/" before its name is the home folder.
/// @return unavailable with the system's reason; invalid_argument as above, and where it is larger than `max_bytes`.
/// Both begin with the file's name
core::Result<std::string> read_text_file(const std::string& file, std::size_t max_bytes,
                                         OtherBytes others = OtherBytes::refuse);

/// What a file holds that gives one secret, which may be bytes at random: of a text, without the blanks and line ends
/// around it that an editor leaves.
/// @return as above; invalid_argument where there is nothing in it, too
core::Result<std::string> read_secret_file(const std::string& file);

/// `path` with the home folder for "~" at its beginning: only a shell knows what that means, and not everywhere.
std::string expand_home(const std::string& path);

}  // namespace flexi::runtime
