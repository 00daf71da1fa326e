// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides the type of one column, for every destination.
//
// The values give it a family: the narrowest that holds each of them (inference.hpp). A sheet needs no more. A SQL
// table also keeps that family, so that a later plan can widen it. Parquet and ADBC get an exact type: the one that the
// user has chosen, or else the first that all values fit of the inherited one, the declared one, and one of that
// family.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "rows/field.hpp"
#include "rows/inferred_column.hpp"
#include "rows/settled_values.hpp"
#include "rows/text_evidence.hpp"
#include "rows/value_extent.hpp"

namespace flexi::rows {

/// What a destination adds to the rules of inference.
struct FamilyRules {
  ValueStorage storage{.restores_texts = true};
  bool is_key = false;
  bool takes_flag_numbers = false;    ///< 0 and 1 leave a column boolean
  bool joins_days_and_times = false;  ///< a day is a timestamp at midnight
  /// Of the values that the destination has. Null: it has no such column.
  const InferredColumn* stored = nullptr;
  bool keeps_stored_values = false;  ///< so they must fit the new type
};

/// The values that have made a column text. Empty: none of that kind has.
struct TextCauses {
  std::string oversized_number{};  ///< it exceeds the destination's decimals
  std::string mixed_value{};       ///< it has another type than the values before it
  std::string first_word{};        ///< it follows values that have a type
};

/// Lifetime/threads: one thread
class ColumnPlan {
 public:
  explicit ColumnPlan(std::string name = {}) : name_(std::move(name)) {}
  const std::string& name() const { return name_; }

  /// Before the values that come with another schema.
  /// @param schema null: they have none
  void declare(const Schema* schema);

  // For a destination that needs only the family.
  /// Instead of what the earlier values have shown.
  void continue_from(const InferredColumn& earlier) { inferred_ = earlier; }
  /// @return what the value means; invalid_argument if the stored values cannot get the type that it needs
  core::Result<InferredValue> widen(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& cells,
                                    const FamilyRules& rules = {});
  /// Whether the last value tells nothing about others of its form.
  bool was_exception() const { return was_exception_; }
  const InferredColumn& inferred() const { return inferred_; }
  /// Of the last schema that has had the column.
  std::optional<Type> declared_family() const { return declared_family_; }
  const TextCauses& text_causes() const { return causes_; }

  // For a destination with exact types. The first two precede all values.
  /// The column keeps this type while its values fit.
  void inherit(DataType type);
  /// The caller converts the values for it.
  void fix(DataType type);
  bool is_fixed() const { return is_fixed_; }
  bool has_values() const { return extent_.has_values(); }

  /// Takes a value that changes nothing. Otherwise, call read() and then add().
  /// @param has_cells its strings are cells that are written without options
  [[gnu::always_inline]] bool take_settled(Field& field, bool has_cells);
  /// Finds what a value means. Only add() lets it decide the type.
  /// @param member the value with what it contains
  /// @param cells null: its strings are no cells
  /// @return invalid_argument. The field is valid until the next call
  core::Result<void> read(Field& field, const Token& member, const runtime::CellOptions* cells);
  /// @param schema as for declare()
  /// @param spare_nodes how many further nested fields and element types the table may have
  void add(Field& field, const Token& member, const Schema* schema, std::size_t& spare_nodes);

  /// It has the column's name, and no lengths.
  DataType type() const;
  /// The flat type of a table's column that has `stored` so far.
  /// @param keeps_rows some of its values stay
  DataType type_after(const DataType& stored, bool keeps_rows) const;
  const std::optional<DataType>& inherited() const { return inherited_; }
  /// With its length, if that was declared or chosen, and all values are within it.
  std::optional<DataType> limited_type() const;
  /// Whether further values may well change the type.
  bool depends_on_values() const;

  // Why it has not got the type that its user may expect.
  void extend_text_note(std::optional<core::Diagnostic>& note) const;
  /// Empty: it has kept its declared type.
  std::string misfit() const;
  bool keeps_times_as_stored() const { return stored_times_ == Kind::text && !holds_dates(type().family()); }

 private:
  InferredValue infer(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& cells,
                      const FamilyRules& rules);
  void declare_type(const Schema& schema, const Column& source);
  void declare_stored_times(const Schema& schema);
  void declare_days();
  void read_cell(Field& field, const runtime::CellOptions& cells);
  void convert_stored_time(Token& value);
  void replace_declared_type(const Field& field, const Token& member, const Schema* schema);
  void settle();
  DataType inferred_type() const;
  DataType limited_or_nested_type() const;

  std::string name_;
  InferredColumn inferred_;
  TextCauses causes_;
  bool was_exception_ = false;
  std::optional<Type> declared_family_;

  SettledValues settled_;
  std::size_t unsettled_count_ = 0;
  ValueExtent extent_;
  TextEvidence cells_;
  std::string rewritten_;  ///< the last value
  std::optional<DataType> declared_, inherited_;
  std::optional<Kind> stored_times_;  ///< stored_times_of() the last schema
  std::size_t length_ = SIZE_MAX;     ///< of the declared type, while all values are within it
  std::size_t most_objects_ = 0;      ///< in one value, with its nulls
  std::string misfit_;                ///< why it has lost its declared type
  bool is_fixed_ = false, fits_inherited_ = false, refuses_non_finite_ = false;
  bool is_json_null_ = false;  ///< see kJsonNullKind
  bool has_own_type_ = false;  ///< the source declares one that only its engine has
  bool is_narrowed_ = false;   ///< the source declares more digits than `declared_` has
  bool is_dynamic_ = false;    ///< its source lets a column mix numbers and text
  bool is_all_text_ = true;    ///< strings and cells
  bool has_json_values_ = false;
  bool takes_midnights_ = false;  ///< the last schema declares days, but the column has timestamps
};

inline bool ColumnPlan::take_settled(Field& field, bool has_cells) {
  auto& value = field.value;
  if (value.is == Token::Is::null) return !is_json_null_;
  const bool is_cell = has_cells && value.is == Token::Is::string;
  const bool ends_text = is_all_text_ && value.is != Token::Is::string;
  if (ends_text || !settled_.contains(value, is_cell, field.parsed)) return false;
  if (!is_cell) return true;
  const bool is_text = settled_.form == SettledValues::Form::text;
  cells_.add_for_file(is_text ? Type::text : Type::decimal, value.text);  // all others count alike
  field.cell = value.text;
  value.is = settled_.is;
  return true;
}

}  // namespace flexi::rows
