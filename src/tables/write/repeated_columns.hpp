// SPDX-License-Identifier: Apache-2.0
#pragma once

// Two fields can match one column, because a match ignores case. No store gets a row that has a column twice.

#include <string_view>

#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// @return invalid_argument, with the remedy
core::Error two_fields_error(const TableStore& store, std::string_view first, std::string_view second,
                             const TargetColumn& column);
/// Removes each cell that repeats the column and the value of an earlier one.
/// @return that error if the values differ
core::Result<void> merge_repeated_columns(Row& row, const TableStore& store);

}  // namespace flexi::tables
