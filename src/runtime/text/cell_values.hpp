// SPDX-License-Identifier: Apache-2.0
#pragma once

// Numbers and dates as people write them in tables. What can be read in two ways is refused unless an option decides.

#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "runtime/config/options.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::runtime {

struct CellOptions {
  std::string dates{}, decimal{};
  std::string null{};  ///< the placeholders, one on each line
  void describe(OptionVisitor& v);
  /// @return invalid_argument
  core::Result<void> check() const;
  bool is_null(std::string_view cell) const { return !null.empty() && is_placeholder(trimmed(cell)); }
  bool is_placeholder(std::string_view text) const;
};

/// Whether the text is a number in JSON's syntax.
bool is_json_number(std::string_view text);
/// "1.234,50" → "1234.50".
/// @return a JSON number with the same digits; invalid_argument with the reason, which follows the quoted value
core::Result<std::string> read_number(std::string_view cell, const CellOptions& options);
/// "03.04.2026 17:30" → "2026-04-03 17:30".
/// @return none unless it starts with three numbers; invalid_argument as above
core::Result<std::optional<std::string>> read_date(std::string_view cell, const CellOptions& options);

/// In quotes, and shortened if it is long.
std::string shown_value(std::string_view value);
/// `column "total": "n/a" ` followed by the problem.
std::string cell_problem(std::string_view column, std::string_view value, std::string_view problem);

}  // namespace flexi::runtime
