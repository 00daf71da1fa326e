// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/batch.hpp"
#include "core/cell_steps.hpp"
#include "drivers/changes/postgres/cell_rows.hpp"
#include "pipeline/spec.hpp"

namespace flexi::pipeline {

/// The batch with events or rows in place of cells (core::Entry::has_cells), for whatever reads values, keys or ids.
/// Quotas count the stored sizes. Lifetime/threads: any thread; the result lives as long as `stored`
const core::Batch& rendered(const core::Batch& stored);
/// The same for one entry.
/// @return valid until the renderer is used again
core::Entry rendered(core::Entry entry, drivers::changes::CellRenderer& renderer);

/// Whether its destination or its steps get cells as they are stored.
inline bool passes_cells(const DestinationSpec& spec) {
  if (const auto* steps = dynamic_cast<const core::CellSteps*>(spec.steps.get())) return steps->takes_cells();
  return spec.ordered && spec.ordered->takes_cells() && !spec.shape && !spec.target;
}

}  // namespace flexi::pipeline
