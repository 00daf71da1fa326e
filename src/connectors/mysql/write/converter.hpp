// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/catalog.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::connectors::mysql {

/// The SQL literals of one row.
struct LiteralRow {
  std::vector<const Column*> columns{};
  std::string values{};             ///< each is followed by a comma
  std::vector<std::size_t> ends{};  ///< where those commas are
  std::size_t invalid_enums = 0;  ///< the empty values (index 0) that a non-strict source has stored for invalid labels

  void clear();
  /// Ends the value that was appended to `values`.
  void add(const Column& column, std::string_view sql = {});
  /// Empty: the row lacks it.
  std::string_view value_of(const Column* column) const;
};

/// Converts fields exactly, or not at all.
struct Converter {
  bool may_round = false, has_binary_json = false;
  // Of the current record.
  const tables::Schema* schema = nullptr;
  runtime::CellOptions cells{};
  bool is_csv_row = false;

  /// @return errors as in exact_values.hpp, with the column and the value
  core::Result<void> add(LiteralRow& row, const runtime::JsonMember& field, const Column& column) const;

 private:
  core::Result<void> append(std::string& sql, const runtime::JsonMember& field, const Column& column) const;
  bool is_missing(const runtime::JsonMember& field, const Column& column) const;
  bool is_invalid_enum(const runtime::JsonMember& field, const Column& column) const;
  tables::Type source_type(std::string_view field, const Column& column) const;
  core::Result<void> append_numeric(std::string& sql, const runtime::JsonMember& field, const Column& column) const;
  core::Result<void> append_text(std::string& sql, std::string_view text, const Column& column) const;
};

}  // namespace flexi::connectors::mysql
