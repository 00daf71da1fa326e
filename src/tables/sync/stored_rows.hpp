// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tables/write/target_table.hpp"

namespace flexi::tables {

/// What UnchangedRows needs of a database. It scans a table and encodes the source's rows, so that two rows have the
/// same bytes only if they are equal. Of Staging::stamp_column, it only matters whether it is NULL.
/// Lifetime/threads: one transaction
class StoredRows {
 public:
  /// @param id tells the row from the table's others
  using Visit = std::function<void(std::uint64_t id, std::string_view bytes)>;
  static constexpr std::size_t kMaxListedIds = 65'536;

  virtual ~StoredRows() = default;

  /// @param visit gets each stored row once
  /// @return false: it cannot compare these columns, and is not used any further
  virtual core::Result<bool> begin_scan(const Key& columns, Visit visit) = 0;
  virtual bool is_scanning() const = 0;
  /// Visits up to a few thousand rows.
  virtual core::Result<void> scan_part() = 0;
  /// Whether the connection needs no statement to stay alive.
  virtual bool keeps_alive() const { return true; }
  /// @param row has the scan's columns, in their order
  /// @return valid until the next call. None: a value does not fit
  virtual std::optional<std::string_view> encode(const Row& row) = 0;

  // After the scan, these fill a temporary table with the keys of some stored rows.
  virtual core::Result<void> begin_list() = 0;
  virtual core::Result<void> add_to_list(std::span<const std::uint64_t> ids) = 0;
  /// Once other writers are kept out.
  /// @return its name. None: it cannot be used, for example because the table has been written since the scan
  virtual core::Result<std::optional<std::string>> end_list() = 0;
};

}  // namespace flexi::tables
