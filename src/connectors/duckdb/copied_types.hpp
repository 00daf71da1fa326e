// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types of columns that `create=yes` makes for a source's declared ones, and how they widen.
//
// DuckDB has no decimal without a scale, and a product needs the sum of its factors' scales. Such a column therefore
// begins with few decimal places, and gets more when a value needs them.

#include <optional>
#include <string>
#include <string_view>

#include "rows/data_type.hpp"
#include "tables/write/store_extensions.hpp"

namespace flexi::connectors::duckdb {

/// Few, because each step rewrites the column. The last leaves 18 whole digits.
inline constexpr int kOpenScales[] = {9, 12, 16, 20};

rows::DataType created_type(const rows::Column& column, std::string_view engine);
/// Whether the column is a decimal whose values may need more digits than created_type() has.
bool is_open_decimal(const rows::Column& column, std::string_view engine);
/// The type of a column that has values of `own`, and is to take those of `wanted`.
rows::DataType widened_type(const rows::DataType& own, const rows::DataType& wanted);
/// @param number in JSON's syntax
/// @return none unless `own` is a decimal, and a wider one holds the number
std::optional<rows::DataType> decimal_for_value(const rows::DataType& own, std::string_view number);

/// As TargetColumn::copied_type. It differs from any cast, which is SQL.
std::string copied_type_text(const rows::DataType& type);
std::optional<rows::DataType> parse_copied_type(std::string_view text);

class DeclaredTypes final : public tables::CopiedTypes {
 public:
  core::Result<void> widen_for_column(std::string& type, const std::string& column, const rows::Schema& source,
                                      const rows::Column& declared) override;
  /// A value without a declared type is converted to the column's, or refused.
  core::Result<void> widen_for_value(std::string&, rows::Type) const override { return core::ok(); }
  rows::Type family_of(const std::string& type) const override;
};

}  // namespace flexi::connectors::duckdb
