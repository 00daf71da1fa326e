// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "core/steps.hpp"

namespace flexi::core {

/// Steps that can leave a row in cells (Origin::has_cells), and replace only the cells that they compute.
///
/// Invariant: the resulting cells stand for the event that Steps::run() would have made.
class CellSteps {
 public:
  struct Cells {
    std::string_view layout, row;
  };
  enum class Outcome { kept, filtered, needs_event };

  virtual ~CellSteps() = default;
  /// Implies that Steps::max_inputs() is 1.
  virtual bool takes_cells() const = 0;
  /// @param event the entry with its cells rendered
  /// @param cells those of a kept row are replaced, and valid until the next call
  /// @return needs_event: pass the event to Steps::run(), which also reports any error
  virtual Outcome run_on_cells(const Entry& event, Cells& cells, const Steps::Sink& sink) = 0;
};

}  // namespace flexi::core
