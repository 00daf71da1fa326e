// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/cell_steps.hpp"
#include "drivers/changes/postgres/cell_edits.hpp"
#include "steps/table_step.hpp"

namespace flexi::steps {

/// Copies the results of one table's masks from an event into the cells that it was rendered from.
/// Lifetime/threads: one thread
class CellMasks {
 public:
  /// Plans for the table of these cells, unless the last row had the same layout.
  void begin_row(std::string_view layout, Document& event, const TableUses& uses);
  const std::string& table() const { return table_; }
  /// Whether the table's rows must become events. That lasts once a row has needed it, because each change between the
  /// two forms costs the destination a statement.
  bool needs_events() const { return needs_events_; }
  /// @param event after the steps
  /// @return false: a result is neither NULL nor a text in a column of text, and the cells are unchanged
  bool apply(Document& event, core::CellSteps::Cells& cells);

 private:
  bool take_result(const Value& result, drivers::changes::CellEdit& edit) const;

  std::string input_layout_, output_layout_, table_, row_;
  drivers::changes::CellLayout layout_;
  std::vector<drivers::changes::CellEdit> edits_;
  bool needs_events_ = true;
};

}  // namespace flexi::steps
