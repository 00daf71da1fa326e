// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "connectors/adbc/session.hpp"
#include "formats/table_layout.hpp"

namespace flexi::connectors::adbc {

/// A column of a table before and after a load.
struct LoadColumn {
  DataType type{};                     ///< with its name
  std::optional<DataType> old_type{};  ///< none: it is new
  bool was_empty = true;               ///< it is text only for want of a value, so it can take any type
  std::optional<std::size_t> field{};  ///< in the TableLayout
  bool is_given = false;               ///< a row has had its field
  bool has_values = false;

  bool is_retyped() const { return old_type && *old_type != type; }
  /// Whether the new type holds each value of the old one.
  bool keeps_values() const;
};

using LoadColumns = std::vector<LoadColumn>;

/// The old columns, followed by the new ones.
/// @param layout has seen the rows
/// @param keeps_rows some of the old rows may stay
LoadColumns plan_columns(LoadColumns old, const formats::TableLayout& layout, bool keeps_rows);

/// Null: the field has none, or its name is empty.
const LoadColumn* column_of_field(const LoadColumns& columns, const std::string& field);

core::Result<void> create_table(Session& session, const TableName& table, const LoadColumns& columns,
                                const std::vector<std::string>& key);
core::Result<void> drop_table(Session& session, const TableName& table);

}  // namespace flexi::connectors::adbc
