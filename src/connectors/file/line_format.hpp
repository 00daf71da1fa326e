// SPDX-License-Identifier: Apache-2.0
#pragma once

// A line holds a record's value unchanged if reading the line gives that value again. Any other value is written as a `$message` envelope.

#include <optional>
#include <string>
#include <string_view>

#include "connectors/file/csv.hpp"
#include "core/result.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::file {

/// The message in a line that is a valid envelope.
std::optional<drivers::wire::Content> unwrap(std::string_view line);

/// Turns values into lines or CSV rows.
struct LineEncoder {
  std::optional<CsvWriter> table{};  ///< none: the format is `lines`

  /// @param starts_file readers detect the encoding from the first bytes of a file
  /// @return invalid_argument if the value is not a row of the table; `out` is then unchanged
  core::Result<void> append(std::string& out, std::string_view value, bool starts_file);
  /// What precedes the first record of a file. Known after the first successful append().
  std::string header() const { return table ? table->header() : std::string(); }
};

}  // namespace flexi::connectors::file
