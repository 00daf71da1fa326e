// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a source that reads once, or by a time cursor.
//
// Format: "scan ROWS CHECKSUM COMPLETE REPEATS "ORDER" COUNT ["LAST"]… [AHEAD]…", with decimal numbers, and a backslash
// before " and \ in texts.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace flexi::tables {

struct ScanPosition {
  std::uint64_t rows = 0;      ///< read so far; part of each id
  std::uint64_t checksum = 0;  ///< without an order: the sum of those rows' hashes
  bool is_complete = false;    ///< all rows are read; with a time cursor, all up to and including the time in `last`
  std::uint64_t repeats = 0;   ///< how many of the rows that were read have the values `last`
  std::string order{};         ///< what `last` refers to
  std::vector<std::string> last{};
  std::multiset<std::uint64_t> ahead{};  ///< with a time cursor: the hashes of the rows after `last` that were read

  /// Moves to the next row of an ordered scan that started at `last`.
  /// @param equal_rows the scan's own counter, at first 0
  /// @return false: the row was read before
  template <class Values, class Text = std::identity>
  bool advance(std::uint64_t& equal_rows, const Values& current, Text text = {}) {
    if (!std::ranges::equal(current, last, {}, text)) {
      last.resize(current.size());
      std::ranges::transform(current, last.begin(), text);
      repeats = equal_rows = 0;
    }
    if (++equal_rows <= repeats) return false;
    repeats = equal_rows;
    is_complete = false;
    return true;
  }

  std::string str() const;
  static std::optional<ScanPosition> parse(const std::string& text);
};

}  // namespace flexi::tables
