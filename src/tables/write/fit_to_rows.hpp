// SPDX-License-Identifier: Apache-2.0
#pragma once

// `create=yes` for rows. Only columns that it has created are widened.

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/destination.hpp"
#include "rows/row.hpp"
#include "tables/write/options.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::tables {

struct TableFit {
  std::size_t count = 0;   ///< how many of the first records it takes
  bool is_locked = false;  ///< for DDL
  bool is_new_table = false;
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

struct ColumnChanges {
  std::vector<std::string> added{}, widened{};
  std::vector<std::string> all{};        ///< also those that get their first type, or more digits
  std::vector<std::string> made_text{};  ///< those of `widened` that lose their type
};

/// Rows that can be read again.
struct WholeContent {
  std::function<core::Result<void>(const rows::VisitRows&)> replay, visit_first;
  /// Adds the place of the row with this Row::number.
  std::function<core::Error(core::Error, std::uint64_t)> at_row;
  /// Asked before the table is altered. False: it stays as it is.
  std::function<core::Result<bool>(const ColumnChanges&)> approve;
  RoleNames roles{};
  bool joins_days_and_times = true;  ///< rows::FamilyRules; `copy` has never done so
  /// Gets the columns that are text only because of some odd values; see type_recovery.hpp. May be null.
  std::vector<std::string>* made_text = nullptr;
};

/// Creates or alters the table of `options` once, so that it takes all rows.
core::Result<void> fit_table_to_content(TableStore& store, const WriteOptions& options, const WholeContent& content,
                                        const core::Diagnostics& diagnostics);

/// Tells whether a table takes a row as it is, so that rows are parsed only once while its columns stay the same.
/// Lifetime/threads: one transaction; the arguments of the factory outlive it
class RowsCheck {
 public:
  virtual ~RowsCheck() = default;
  /// @param fields of the record
  /// @param names_version RowParser::names_version(), of the same parser in all calls
  /// @return false: fit_table_to_rows() must see it first. So it is for all later rows
  virtual bool fits(const rows::Row& input, std::span<const runtime::JsonMember> fields,
                    std::uint64_t names_version) = 0;
};

/// @return null unless the table exists and takes the first record as it is
core::Result<std::unique_ptr<RowsCheck>> begin_rows_check(TableStore& store, const WriteOptions& options,
                                                          const RoleNames& roles, const rows::Row& first);

core::Error not_a_row();

}  // namespace flexi::tables
