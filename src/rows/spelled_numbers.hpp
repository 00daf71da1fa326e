// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::rows {

/// As R, Excel and SQL clients write a missing value.
inline bool is_gap_word(std::string_view text) { return text == "NA" || text == "#N/A" || text == "NULL"; }
/// As people, scripts and data frames write one. Columns of earlier releases have kept these words.
inline bool is_further_gap_word(std::string_view text) {
  return text == "N/A" || text == "n/a" || text == "null" || text == "NaN";
}

/// A column of numbers with a decimal comma, such as 1200,75 and 1.200,75.
class CommaNumbers {
 public:
  CommaNumbers() = default;
  /// @param is_known earlier rows of the column have had decimal commas
  explicit CommaNumbers(bool is_known) : fits_(true), is_known_(is_known) {}

  /// @param cell no gap
  /// @return whether all cells so far can be read like that
  bool add(std::string_view cell, const runtime::CellOptions& options);
  void reject() { fits_ = false; }
  bool fits() const { return fits_; }
  /// Whether they have such commas, which can neither group thousands nor separate the items of a list.
  bool is_clear() const {
    if (!fits_ || example_.empty() || has_unexplained_points()) return false;
    return is_known_ || (shows_fraction_ && (!has_points_ || shows_groups_));
  }
  /// Whether 1.125 would be read as 1125 only because of earlier runs, or of files with another delimiter.
  bool has_unexplained_points() const { return fits_ && without_semicolons_.points && !without_semicolons_.commas; }
  const std::string& example() const { return example_; }
  static std::string respelled(std::string_view cell);

 private:
  bool fits_ = false, is_known_ = false;
  bool shows_fraction_ = false, has_points_ = false, shows_groups_ = false;
  struct {
    bool points = false, commas = false;
  } without_semicolons_;  ///< what the files with another delimiter have
  std::string example_;   ///< the first that has a comma or a point
};

/// A column of numbers as people and programs write them: .5, 1,234,567, NA for a gap, or a double with more digits
/// than identify it.
class SpelledNumbers {
 public:
  /// What earlier rows of the column have shown.
  struct Known {
    bool has_numbers = false, has_groups = false;
    bool has_exact_digits = false;  ///< that no double keeps
    bool has_decimal_commas = false;
    bool is_new = false;  ///< so it also takes is_further_gap_word() and CommaNumbers
  };

  SpelledNumbers() = default;
  explicit SpelledNumbers(Known known) : known_(known), takes_exponents_(known.has_numbers) {
    if (known.is_new) commas_ = CommaNumbers(known.has_decimal_commas);
  }

  /// @param field a string or a number that is not missing
  /// @return false if the column is not one of numbers
  bool add(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& options);

  bool has_numbers() const { return known_.has_numbers; }
  bool has_decimal_commas() const { return commas_.is_clear(); }
  /// A value such as 1.125 that has another meaning if the earlier runs' decimal comma still holds. Empty: none.
  std::string_view doubtful_point() const {
    const bool is_doubtful = known_.has_decimal_commas && commas_.has_unexplained_points();
    return is_doubtful ? std::string_view(commas_.example()) : "";
  }
  /// Whether they are numbers only because of Known::is_new.
  bool needs_new_column() const { return has_decimal_commas() || is_further_gap_word(gap_); }
  bool has_gaps() const { return !gap_.empty() && known_.has_numbers; }
  bool has_groups() const { return known_.has_groups || !grouped_.empty(); }
  bool has_exact_digits() const { return known_.has_exact_digits; }
  bool has_fractions() const { return has_fractions_ || has_decimal_commas(); }
  /// False: it has only gaps, its commas may be decimal separators, or its exponents may be codes.
  bool is_clear() const;
  /// Whether it has had the long fractions of binary arithmetic, so that surplus digits may follow.
  bool may_be_doubles() const { return has_long_fractions_ && !known_.has_exact_digits && !has_local_numbers_; }
  /// Whether all are doubles, and one has surplus digits.
  bool is_doubles() const { return may_be_doubles() && !surplus_.empty(); }
  bool is_respelled() const {
    return !gap_.empty() || !grouped_.empty() || !without_zero_.empty() || !padded_.empty() || !exponent_.empty() ||
           is_doubles() || has_decimal_commas();
  }
  struct Example {
    std::string_view cause, text;
  };
  /// One value for each way in which they are respelled.
  std::vector<Example> examples() const;
  /// @return none for a gap
  std::optional<std::string> respelled(std::string_view text) const;

 private:
  bool add_with_points(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& options);
  bool add_padded(runtime::JsonMember cell, const runtime::CellOptions& options);
  bool add_gap(std::string_view text);
  bool add_grouped(std::string_view text);
  void add_digits(std::string_view number);

  Known known_;
  CommaNumbers commas_;
  bool fits_points_ = true;       ///< the reading without decimal commas
  bool takes_exponents_ = false;  ///< among whole numbers, 1e3 may be a code
  bool has_fractions_ = false, has_long_fractions_ = false, has_local_numbers_ = false;
  bool shows_point_ = false;        ///< so a comma is not the decimal separator
  bool shows_short_group_ = false;  ///< unlike a list such as 101,102,103
  // The first value of each kind.
  std::string gap_, grouped_, without_zero_, padded_, exponent_, surplus_;
};

}  // namespace flexi::rows
