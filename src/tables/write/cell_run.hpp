// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

#include "core/batch.hpp"
#include "core/destination.hpp"
#include "drivers/changes/postgres/cell_rows.hpp"
#include "tables/write/target_table.hpp"

namespace flexi::tables {

/// Writes the row, or all rows of its run.
inline core::Result<void> write_cells(TargetTable& table, const core::Outgoing& outgoing) {
  if (!outgoing.is_run()) return table.write_cells(outgoing.record.value_bytes());
  const auto& run = outgoing.run;
  for (auto index = run.first; index < run.first + run.size; ++index) {
    FLEXI_TRY(table.write_cells(run.batch->value_bytes(index)));
  }
  return core::ok();
}

/// Passes consecutive rows of one table's snapshot to that table without converting them.
///
/// The first row of a run is checked like any change. A short run is written as changes, so the search for a refused
/// row ends with the same error and the same repair as for events. Lifetime/threads: one thread
class CellRun {
 public:
  void begin_transaction(std::span<const core::Outgoing> records) {
    records_ = records;
    end();
  }

  bool continues_with(const core::Outgoing& outgoing) const { return table_ && has_layout(outgoing); }
  core::Result<void> add(const core::Outgoing& outgoing) {
    layout_ = outgoing.schema;
    return write_cells(*table_, outgoing);
  }
  /// Before any record that does not continue it.
  void end() { table_ = nullptr; }

  /// @return valid until the next call
  core::Result<core::Record> event_of(const core::Outgoing& outgoing) {
    if (!outgoing.has_cells) return outgoing.record;
    return renderer_.render(outgoing.schema, outgoing.record.value_bytes());
  }

  /// @param outgoing the last argument of event_of(), and one of the transaction's records
  /// @return whether it has been written, as the first row of a run
  core::Result<bool> try_begin(const core::Outgoing& outgoing, TargetTable& table) {
    if (!outgoing.has_cells || outgoing.schema.data() == declined_ || renderer_.layout().is_plain_row()) return false;
    layout_ = outgoing.schema;
    if (!is_long(records_.subspan(static_cast<std::size_t>(&outgoing - records_.data())))) return false;

    FLEXI_TRY(const bool is_taken, table.begin_cells(renderer_.layout()));
    if (!is_taken) {
      declined_ = layout_.data();
      return false;
    }
    table_ = &table;
    FLEXI_TRY(add(outgoing));
    return true;
  }

 private:
  bool is_long(std::span<const core::Outgoing> rest) const {
    constexpr std::size_t kMinRows = 128;
    if (rest.front().is_run()) return true;
    if (rest.size() > 1 && rest[1].is_run() && has_layout(rest[1])) return true;
    return rest.size() >= kMinRows && has_layout(rest[kMinRows - 1]);
  }

  bool has_layout(const core::Outgoing& outgoing) const {
    return outgoing.has_cells && (outgoing.schema.data() == layout_.data() || outgoing.schema == layout_);
  }

  drivers::changes::CellRenderer renderer_;
  std::span<const core::Outgoing> records_;
  std::string_view layout_;
  const char* declined_ = nullptr;  ///< a batch stores each layout once
  TargetTable* table_ = nullptr;    ///< null: there is no run
};

}  // namespace flexi::tables
