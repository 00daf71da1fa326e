// SPDX-License-Identifier: Apache-2.0
#pragma once

// Removes and adds fields without steps, so that a packed row stays packed and keeps its types.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"
#include "rows/sample_row.hpp"
#include "tables/sync_state.hpp"

namespace flexi::engine {

/// Whether two names differ at most in case, spaces and hyphens.
bool is_same_field(std::string_view one, std::string_view other);
/// @param exclusion a name, or a pattern
bool excludes_field(std::string_view exclusion, std::string_view field);
/// A date in ISO 8601 if its file has the option `dates`, and any other value as it is.
std::string with_iso_date(std::string_view text, const rows::Row& row);
/// Also a key that has one of them.
void remove_columns(rows::Schema& schema, const tables::Names& names);

struct FieldEdits {
  struct Constant {
    std::string name{}, value{};
    rows::Type type = rows::Type::text;  ///< a destination infers any other from the value
  };

  tables::Names removed{};
  bool removes_similar_names = false;  ///< by excludes_field(), for a source without a catalog
  std::optional<Constant> added{};
  std::string last_field{};  ///< stays the last one
};

/// Lifetime/threads: one thread
class FieldEditor {
 public:
  explicit FieldEditor(FieldEdits edits) : edits_(std::move(edits)) {}

  /// @return valid until the next call; or invalid_argument if the row already has the added field
  core::Result<rows::Row> edit(const rows::Row& row);
  core::Result<rows::SampleRow> edit(const rows::SampleRow& sample);
  /// Those of FieldEdits::removed that a row has had.
  const tables::Names& found() const { return found_; }

 private:
  core::Result<void> choose_fields();
  core::Result<void> edit_schema(const rows::Row& row);
  /// Null: it stays.
  const std::string* removal_of(std::string_view field) const;

  const FieldEdits edits_;
  rows::RowParser parser_;
  rows::RowRenderer renderer_;
  std::vector<runtime::JsonMember> fields_;
  tables::Names found_;
  // Of the last row.
  std::uint64_t names_version_ = 0;
  std::vector<std::size_t> kept_;
  std::optional<std::string> schema_;
  bool has_cells_ = false;
  std::string edited_schema_;
};

}  // namespace flexi::engine
