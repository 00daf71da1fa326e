// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace flexi::rows {

/// A date as people write it, with a year of four digits: 24/03/2022, 2020/2/4, 24-Mar-2022 or Mar 24, 2022. A time may
/// follow, such as 9:05 or 01:05:00 PM, and a zone as strftime prints it: +0100.
struct SpelledDate {
  enum class Order { dmy, mdy };

  int year = 0;
  unsigned first = 0, second = 0;  ///< the month and the day, unless `needs_order`
  bool needs_order = false;
  bool has_dots = false;  ///< between its numbers
  std::string clock{};    ///< in ISO 8601; empty: it has none
  std::string zone{};     ///< likewise

  static std::optional<SpelledDate> parse(std::string_view text);
  bool exists(Order order) const;
  /// @param with_clock midnight if it has none
  std::string iso_text(Order order, bool with_clock) const;
};

}  // namespace flexi::rows
