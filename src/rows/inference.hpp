// SPDX-License-Identifier: Apache-2.0
#pragma once

// Column types for values that come without a schema.
//
// Invariants: no value is rounded, and widening changes no stored value. A column therefore becomes text only if each
// of its values gives back the text that it was read from; see can_widen().
// Format: str() is the type's name, followed by ", rewritten" or by " like " and the layout. Destinations store it with
// their columns.

#include <optional>
#include <string>
#include <string_view>

#include "rows/schema.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::rows {

/// What a column's values have in common.
struct InferredType {
  Type type = Type::other;  ///< other: all are null, so the column can still take any type
  /// How all its timestamps are written, with zeros for the digits before the zone: "0000-00-00T00:00:00.000+02:00".
  std::string layout{};
  /// The original texts cannot be derived from the values: they were like 1,50 or 03.04.2026, or timestamps in several
  /// layouts.
  bool is_rewritten = false;

  std::string str() const;
  static std::optional<InferredType> parse(std::string_view text);
  friend bool operator==(const InferredType&, const InferredType&) = default;
};

struct InferredValue {
  InferredType type{};
  /// If type.is_rewritten: the JSON number or ISO 8601 text to store, unless the column is text.
  std::string rewritten{};
};

/// The narrowest type of one value: other (null, or an empty cell), boolean, integer (64 bits), decimal, date,
/// timestamp, timestamptz, uuid, json or text. `007`, `+49`, `1e5`, `TRUE` and padded cells are text, and a JSON string
/// is never a number or a boolean.
/// @param is_cell Outgoing::is_csv_row
/// @param cells see runtime::with_cell_format()
InferredValue infer_value(const runtime::JsonMember& field, bool is_cell, const runtime::CellOptions& cells);

/// The type that a column needs to take a further value. Integers become decimals, json takes anything, and any other
/// mixture is text.
InferredType widened(const InferredType& column, const InferredType& value);
/// Whether a column that already stores values may change like this. If not, refuse the value with kCannotWiden.
bool can_widen(const InferredType& stored, const InferredType& wanted);
/// For runtime::cell_problem().
inline constexpr std::string_view kCannotWiden =
    "does not fit the column's type, and its earlier values cannot be turned back into their text (write it like "
    "them, or change the column to text; if it stands for a missing value, name it with ?null=)";

}  // namespace flexi::rows
