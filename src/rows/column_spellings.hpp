// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the columns whose type only all their values together show: True, .5, NA among numbers, and dates such
// as 03/04/2022.
//
// Invariant: a column is respelled only if every value of it has been observed and fits. Rows that were observed before
// may_respell() was last false need no change.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "rows/field_map.hpp"
#include "rows/parsed_schemas.hpp"
#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"
#include "rows/spelled_date.hpp"
#include "rows/spelled_numbers.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::rows {

/// `true` or `false` for such a word in any case, and otherwise empty.
std::string_view boolean_word(std::string_view text);

/// Lifetime/threads: one thread
class ColumnSpellings {
 public:
  /// How a column's values are read. `grouped` numbers have commas between thousands, and `exact` ones have digits that
  /// no double keeps. A `widened` column is text because of a word among its numbers. 24.03.2022 and 3/24/2022 come
  /// from different countries, so `dotted_dmy` and `undotted_mdy` say nothing about dates in the other notation.
  enum class Form {
    unknown,
    text,
    widened,
    boolean,
    number,
    grouped,
    comma,
    exact,
    date,
    dmy,
    mdy,
    dotted_dmy,
    undotted_mdy
  };
  using Forms = std::map<std::string, Form>;

  struct Scope {
    bool has_dates = true, has_booleans = true;
    std::function<bool(std::string_view column)> is_text{};  ///< by the user's choice
    bool adds_midnight = true;                               ///< to the days in a column that also has times
    Forms earlier{};                                         ///< of the rows that the destination has
    bool keeps_rows = false;   ///< some of those stay, so no column may change between text and a type
    bool keeps_dates = false;  ///< no column of dates may become text
    std::function<bool(std::string_view column)> has_cast{};
    /// SpelledNumbers::Known::is_new: the destination's column has no values with another meaning. Null: none is.
    std::function<bool(std::string_view column)> is_new{};
    /// Steps may clean decimal commas and words such as N/A themselves, so those columns are left to a later pass.
    bool precedes_steps = false;
  };

  explicit ColumnSpellings(Scope scope) : scope_(std::move(scope)) {}

  /// Whether further rows can change anything.
  bool needs_rows() const;
  void observe(const Row& row);
  bool may_respell() const { return candidates_ > 0; }

  // After the last row.
  /// Type::other: it stays as it is.
  Type type_of(std::string_view column) const;
  /// Whether any column has a type.
  bool respells() const;
  /// With lower-case booleans, JSON numbers and ISO 8601.
  /// @return valid until the next call
  Row respell(const Row& row);
  std::vector<core::Diagnostic> notes() const;
  /// Of the columns whose values have shown one.
  Forms forms() const;
  /// @return invalid_argument if a value has cost a column a form that it must keep, or if that form is in doubt
  core::Result<void> check_earlier_forms() const;

 private:
  /// What the dates with one kind of separator have.
  struct DateNotation {
    bool shows_order = false, needs_order = false;
  };
  struct Spelling {
    std::string name;
    std::uint64_t first_row = 0;  ///< that has a value; it counts from 1
    bool is_settled = false;      ///< it stays as it is
    bool fits_boolean = true, fits_number = true, fits_dmy = true, fits_mdy = true;
    DateNotation dotted{}, undotted{};
    bool has_clocks = false, has_days = false;
    bool has_zones = false, lacks_zones = false;
    std::string example{};  ///< of a value that inference takes for text
    std::string misfit{};   ///< the value that has made it text
    SpelledNumbers numbers{};
    Form earlier = Form::unknown;
    bool stays_text = false;  ///< like the rows that are kept
    bool is_new = false, precedes_steps = false;

    bool is_postponed() const;
    Form date_form() const;
    bool is_ambiguous() const;
    SpelledDate::Order order() const;
    Form form() const;
    bool is_text() const;
    Type type() const;
    /// None: NULL.
    std::optional<std::string> respelled(std::string_view text) const;
  };

  bool parse(const Row& row);
  bool is_missing(const runtime::JsonMember& field, const Row& row) const;
  void add_value(Spelling& column, const runtime::JsonMember& field, const Row& row);
  void add_date(Spelling& column, std::string_view text) const;
  Spelling& add_column(std::string_view name, const Row& row);
  bool may_settle(const Spelling& column) const;
  void respell_field(runtime::JsonMember& field, const Row& row);
  bool must_keep(Form form) const;
  void settle(Spelling& column);

  const Scope scope_;
  FieldMap<Spelling> by_name_;
  std::vector<Spelling*> columns_;
  std::uint64_t rows_ = 0, bytes_ = 0;
  std::size_t unsettled_ = 0, candidates_ = 0;  ///< the latter are those with a value
  bool has_gaps_ = false;                       ///< in any column of numbers
  RowParser parser_;
  RowRenderer renderer_;
  std::vector<runtime::JsonMember> fields_;  ///< of the last respelled row
  std::deque<std::string> texts_;            ///< that they view
  ParsedSchemas schemas_;
  runtime::CellOptions options_;
  std::string cell_format_;
};

}  // namespace flexi::rows
