// SPDX-License-Identifier: Apache-2.0
#pragma once

// A line holds a record's value unchanged if reading the line gives that value again. Any other value is written as a
// `$message` envelope. In the JSON formats, JSON that spans lines is put on one line instead.

#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "drivers/wire/content.hpp"
#include "formats/csv_writer.hpp"
#include "formats/file_format.hpp"

namespace flexi::formats {

/// The message in a line that is a valid envelope.
std::optional<drivers::wire::Content> unwrap(std::string_view line);

inline bool has_line_break(std::string_view text) { return text.contains('\n') || text.contains('\r'); }

/// Turns values into lines, CSV rows or the elements of a JSON array.
struct LineEncoder {
  /// An array is "[\n" FIRST ",\n" SECOND … and this.
  static constexpr std::string_view kArrayEnd = "\n]\n";

  Format format = Format::lines;
  CsvWriter table{};
  bool has_header = true, has_bom = false;
  std::string row_refusal{};  ///< why JSON objects are rejected; empty: they are not

  /// @param starts_file readers detect the encoding from the first bytes of a file
  /// @return invalid_argument if the value is not a row of the table; `out` is then unchanged
  core::Result<void> append(std::string& out, std::string_view value, bool starts_file);
  /// What precedes the first record of a file. Known after the first successful append().
  std::string header();
  /// What follows the last one.
  std::string_view trailer() const { return format == Format::json ? kArrayEnd : ""; }
};

}  // namespace flexi::formats
