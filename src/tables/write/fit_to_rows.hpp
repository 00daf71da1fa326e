// SPDX-License-Identifier: Apache-2.0
#pragma once

// `create=yes` for rows. Only columns that it has created are widened.

#include <span>
#include <string>

#include "core/destination.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

/// Creates or widens the table of `options`.
/// @param id the column for ids in a new table; empty: none
/// @return how many of the first records it now takes; invalid_argument if no table can take the first
core::Result<std::size_t> fit_table_to_rows(TableStore& store, const WriteOptions& options, const std::string& id,
                                            std::span<const core::Outgoing> records,
                                            const core::Diagnostics& diagnostics);

core::Error not_a_row();

}  // namespace flexi::tables
