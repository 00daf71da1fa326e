// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace flexi::apps::cli {

enum class Tone { plain, good, warning, bad };

struct FittedRow {
  std::string name;
  std::vector<std::string> cells{};  ///< short; a column that is empty in all rows below the heading is left out
  std::string details{};
  Tone tone = Tone::plain;  ///< of the first cell
};

struct TableLayout {
  enum class Overflow {
    wrap,     ///< long names and details get lines of their own
    shorten,  ///< only the details of a row in trouble get one more line
    keep      ///< one line for each row, for grep
  };
  /// The width of the terminal, or COLUMNS, or 80. A terminal has colours, unless NO_COLOR is set or TERM is dumb.
  static TableLayout of_output(Overflow overflow);
  /// Wraps on a terminal only.
  static TableLayout of_list();

  Overflow overflow;
  std::size_t columns;
  bool has_colour;
};

/// @param rows the first is the heading
/// @return the lines of each row, with control characters made harmless
std::vector<std::string> fit_table(std::vector<FittedRow> rows, const TableLayout& layout);
void print_table(std::vector<FittedRow> rows, const TableLayout& layout);

/// Breaks at spaces only, so that addresses and labels can be copied. Each line is indented and ends with a line feed.
std::string wrap_words(const std::string& text, std::size_t indent, std::size_t columns);

}  // namespace flexi::apps::cli
