// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds out whether an inferred text column was probably meant to have another type, for tables and typed files.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/diagnostics.hpp"
#include "rows/column_notes.hpp"
#include "rows/schema.hpp"

namespace flexi::rows {

/// The values of one column.
class TextEvidence {
 public:
  /// @param type from infer_value()
  void add(Type type, std::string_view text, bool is_cell) {
    if (type == Type::other) return;
    if (type != Type::text) ++typed_;
    else if (++texts_ <= kExaminedTexts) examine(text, is_cell);
  }
  /// A file stores UUIDs as text anyway.
  void add_for_file(Type type, std::string_view cell) { add(type == Type::uuid ? Type::text : type, cell, true); }

  bool has_text() const { return texts_ > 0; }
  /// Whether it has text, although most values look like numbers or dates.
  bool is_doubtful() const;
  void add_table_note(ColumnNotes& notes, std::string_view column, bool is_key) const;
  /// A file has one note for all its doubtful columns.
  void extend_file_note(std::optional<core::Diagnostic>& note, std::string_view column) const;

 private:
  static constexpr std::size_t kExaminedTexts = 100;

  void examine(std::string_view text, bool is_cell);
  std::string problem(std::string_view column) const;

  std::size_t typed_ = 0, texts_ = 0;
  std::size_t readable_ = 0;  ///< examined texts that an option would make numbers or dates
  std::size_t amounts_ = 0;   ///< examined texts such as 5% or $5.00
  std::size_t quoted_ = 0;    ///< examined texts that are numbers in JSON strings, which no option converts
  std::string first_text_;
};

}  // namespace flexi::rows
