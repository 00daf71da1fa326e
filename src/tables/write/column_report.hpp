// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells the user which types `create=yes` has chosen, and why a column is text.

#include <span>
#include <string>
#include <vector>

#include "core/diagnostics.hpp"
#include "rows/column_plan.hpp"
#include "rows/row.hpp"
#include "runtime/text/cell_values.hpp"

namespace flexi::tables {

struct ColumnReport {
  struct Entry {
    std::string name, declared_type;
    bool is_inferred_text = false;
    bool had_other_type = false;
    bool is_key = false;
    rows::TextCauses causes{};
    std::string former_type{};  ///< empty: it had none, or only NULLs
    bool is_added = false;
    std::string unfit_value{};  ///< that the type of its source could not have held
  };

  bool is_new_table = false;
  std::vector<Entry> columns{};  ///< those that were added or changed

  /// @param records the first of those from which the types were inferred
  /// @param cells the destination's
  void send(const core::Diagnostics& diagnostics, std::span<const rows::Row> records,
            const runtime::CellOptions& cells) const;
};

}  // namespace flexi::tables
