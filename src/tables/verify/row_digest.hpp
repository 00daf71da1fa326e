// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tables/values/converter.hpp"
#include "tables/verify/canonical_value.hpp"
#include "tables/verify/column_mapping.hpp"

namespace flexi::tables {

/// What the comparison keeps of a row. Encoded digests sort by their keys, so no database's collation matters.
struct RowDigest {
  std::string_view key{};     ///< of a table without one, a hash of the row
  std::string_view values{};  ///< the name and 64-bit hash of each other value that is not NULL
  std::string_view label{};   ///< a JSON object: the key, or else the row with long values shortened
  bool can_look_up = false;   ///< both databases find the row by its label

  static RowDigest decode(std::string_view encoded);
};

/// @param one, other RowDigest::values
std::vector<std::string> differing_columns(std::string_view one, std::string_view other);

/// Digests the rows of one side of a mapping, which outlives it.
class RowDigester {
 public:
  RowDigester(const ColumnMapping& mapping, const ColumnMapping::Side& side);
  core::Result<void> parse(std::string_view row);
  /// The parts of that row's RowDigest, and all of it. They are valid until the next row.
  std::string_view key() const { return key_; }
  std::string_view values();
  std::string_view encoded();

 private:
  bool is_source() const { return &side_ == &mapping_.source; }
  void find_cells();
  void hash_values();
  /// What the mirror makes of a value in this column.
  runtime::JsonMember converted(runtime::JsonMember cell, std::size_t column);
  /// What the mirror makes of bytes in a column of another type. None: it does not decode them.
  std::optional<Value> decoded(std::string_view text, std::size_t column);
  /// @return empty for NULL
  const std::string& canonical(std::size_t column);
  void add_value(std::string_view name, std::string_view text);
  void add_document();
  bool can_look_up(std::size_t column) const;
  std::string label() const;

  const ColumnMapping& mapping_;
  const ColumnMapping::Side& side_;
  const rows::Engine &source_engine_, &mirror_engine_;
  const bool is_exact_, has_collection_;
  const bool has_steps_;  ///< which may remove the white space within JSON
  std::map<std::string_view, std::vector<std::size_t>> columns_by_name_;
  runtime::JsonMembers row_, nested_;
  Converter converter_;
  std::vector<bool> is_verbatim_;  ///< for each column: both sides spell its values alike
  CanonicalValues cell_values_, document_values_{false};
  std::vector<const runtime::JsonMember*> cells_;  ///< for each column; null: NULL
  std::string text_, key_, values_, encoded_;
};

}  // namespace flexi::tables
