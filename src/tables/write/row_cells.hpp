// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows that a table's source has left in cells (CellEncoding::binary_row), on their way to a table of the same types.
//
// Invariant: cells are stored only after a row with the same schema has been stored from its JSON, and only where that
// JSON would change neither a value nor a column. So all DDL, warnings and dead letters come from JSON.
// Recovery: after any failure the destination takes no cells for a while, and the pipeline sends their JSON instead.

#include <atomic>
#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "core/destination.hpp"
#include "tables/write/applier.hpp"

namespace flexi::tables {

/// Implemented by a Destination whose takes_cells() changes between deliveries.
class RowCellsDestination {
 public:
  virtual ~RowCellsDestination() = default;
  /// Whether its sources should leave rows in cells. It never changes.
  virtual bool may_take_row_cells() const = 0;
};

/// Decides when a destination for rows takes cells.
/// Lifetime/threads: the destination's thread; is_open() on any
class RowCellsGate {
 public:
  bool is_open() const { return is_open_; }
  /// After a delivery of JSON.
  void note_stored(std::span<const core::Outgoing> records);
  /// Each time, it stays closed for more rows.
  void close();
  /// Of the last row that was stored from its JSON.
  const std::string& schema() const { return schema_; }

 private:
  std::atomic<bool> is_open_ = false;
  std::string schema_;
  std::size_t rows_before_opening_ = 0, next_pause_rows_ = 16'384;
};

/// The first records, of which all or none have cells.
std::span<core::Outgoing> first_of_one_form(std::span<core::Outgoing> records);

/// As make_row_applier(), for records with cells. It fails if the table cannot take them as they are.
/// @param schema RowCellsGate::schema()
std::unique_ptr<Applier> make_row_cells_applier(TableStore& store, const WriteOptions& options,
                                                const core::Delivery& delivery, std::string schema,
                                                const core::Diagnostics& diagnostics);

}  // namespace flexi::tables
