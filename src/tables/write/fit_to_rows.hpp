// SPDX-License-Identifier: Apache-2.0
#pragma once

// `create=yes` for rows. Only columns that it has created are widened.

#include <span>
#include <string>

#include "core/destination.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

struct TableFit {
  std::size_t count = 0;   ///< how many of the first records it takes
  bool is_locked = false;  ///< for DDL
};

/// The columns that a table gets besides those of fields. Empty: none.
struct RoleNames {
  std::string id{};  ///< only if it is new
  std::string payload{};
};

/// Creates or widens the table of `options`.
/// @return invalid_argument if no table can take the first record
core::Result<TableFit> fit_table_to_rows(TableStore& store, const WriteOptions& options, const RoleNames& roles,
                                         std::span<const core::Outgoing> records, const core::Diagnostics& diagnostics);

core::Error not_a_row();

}  // namespace flexi::tables
