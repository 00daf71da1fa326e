// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/table_run.hpp"

namespace flexi::engine {

/// The user's key, or else the table's primary key, or else the source's. The latter two need their fields in the rows.
/// A partition's column that the source lacks joins it.
/// @param own_columns tables::TableContent::own_columns
/// @return the names of fields or columns; none: the rows are replaced
core::Result<Names> choose_key(const TableRun& run, const Names& own_columns, tables::TableSink::Traits sink,
                               const SyncOptions& options);

}  // namespace flexi::engine
