// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the rows of an SQL server once, and resumes at a ScanPosition. read/time_cursor.hpp uses the same scans.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/source.hpp"
#include "tables/scan_position.hpp"

namespace flexi::tables {

/// The rows of one table, view or query.
class RowScan {
 public:
  using Order = std::vector<std::string>;  ///< SQL expressions

  virtual ~RowScan() = default;
  /// Calls `on_row` for each row.
  /// @param limit 0: none
  virtual core::Result<void> scan(const std::string& condition, const Order& order, std::size_t limit,
                                  const std::function<void()>& on_row) = 0;
  /// Continues an ordered scan after the position, which has advanced to the row when `on_row` is called.
  virtual core::Result<void> resume(ScanPosition& position, std::string condition, const Order& order,
                                    const std::function<void()>& on_row) = 0;
  /// Ends the scans' transaction.
  virtual core::Result<void> end() = 0;

  // During `on_row`.
  virtual std::uint64_t row_hash() const = 0;
  /// Counts the row in the position, and pushes a full batch.
  virtual void add_row(core::Intake& intake, ScanPosition& position) = 0;

 protected:
  /// For add_row().
  static void push(core::Intake& intake, const ScanPosition& position) {
    intake.push_in_snapshot(position.str(), position.last.empty() ? core::Resumable::no : core::Resumable::yes);
  }
};

struct SingleRead {
  RowScan::Order order{};  ///< empty: the rows have no key
  std::string identity{};  ///< ScanPosition::order
  std::uint64_t estimated_rows = 0;
};

/// @param name begins its messages
/// @param begin called unless all rows have been read
core::Result<void> read_all(RowScan& scanner, core::Intake& intake, const std::string& name,
                            const std::function<core::Result<SingleRead>()>& begin);

/// For a TableScan, which never resumes.
/// @param cheap_order empty: sorting would cost much
/// @param on_row may be null
core::Result<void> read_in_snapshot(RowScan& scanner, core::Intake& intake, const RowScan::Order& cheap_order,
                                    const std::function<void()>& on_row = nullptr);

}  // namespace flexi::tables
