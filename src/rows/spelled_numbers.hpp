// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::rows {

/// As R, Excel and SQL clients write a missing value. NaN is the value of a float, and a person's N/A may mean more.
inline bool is_gap_word(std::string_view text) { return text == "NA" || text == "#N/A" || text == "NULL"; }

/// A column of numbers as people and programs write them: .5, 1,234,567, NA for a gap, or a double with more digits
/// than identify it.
class SpelledNumbers {
 public:
  /// What earlier rows of the column have shown.
  struct Known {
    bool has_numbers = false, has_groups = false;
    bool has_exact_digits = false;  ///< that no double keeps
  };

  SpelledNumbers() = default;
  explicit SpelledNumbers(Known known) : known_(known), takes_exponents_(known.has_numbers) {}

  /// @param field a string or a number that is not missing
  /// @return false if the column is not one of numbers
  bool add(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& options);

  bool has_gaps() const { return !gap_.empty() && known_.has_numbers; }
  bool has_groups() const { return known_.has_groups || !grouped_.empty(); }
  bool has_exact_digits() const { return known_.has_exact_digits; }
  bool has_fractions() const { return has_fractions_; }
  /// False: it has only gaps, its commas may be decimal separators, or its exponents may be codes.
  bool is_clear() const;
  /// Whether it has had the long fractions of binary arithmetic, so that surplus digits may follow.
  bool may_be_doubles() const { return has_long_fractions_ && !known_.has_exact_digits && !has_local_numbers_; }
  /// Whether all are doubles, and one has surplus digits.
  bool is_doubles() const { return may_be_doubles() && !surplus_.empty(); }
  bool is_respelled() const {
    return !gap_.empty() || !grouped_.empty() || !without_zero_.empty() || !padded_.empty() || !exponent_.empty() ||
           is_doubles();
  }
  struct Example {
    std::string_view cause, text;
  };
  /// One value for each way in which they are respelled.
  std::vector<Example> examples() const;
  /// @return none for a gap
  std::optional<std::string> respelled(std::string_view text) const;

 private:
  bool add_padded(runtime::JsonMember cell, const runtime::CellOptions& options);
  bool add_gap(std::string_view text);
  bool add_grouped(std::string_view text);
  void add_digits(std::string_view number);

  Known known_;
  bool takes_exponents_ = false;  ///< among whole numbers, 1e3 may be a code
  bool has_fractions_ = false, has_long_fractions_ = false, has_local_numbers_ = false;
  bool shows_point_ = false;        ///< so a comma is not the decimal separator
  bool shows_short_group_ = false;  ///< unlike a list such as 101,102,103
  // The first value of each kind.
  std::string gap_, grouped_, without_zero_, padded_, exponent_, surplus_;
};

}  // namespace flexi::rows
