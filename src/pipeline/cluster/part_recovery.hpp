// SPDX-License-Identifier: Apache-2.0
// Unwritten batches (unwritten_batches.hpp) in a shared journal, where they have a PartLocator.
//
// Invariants
//   1. Any process can read such a batch again, so nothing depends on who holds a lease.
//   2. Records replace a locator under the flow's lock, and only if that locator is still there.
//   3. A record that the server no longer has, or that has changed, is replaced by a defect, and becomes a dead letter.
//
// Recovery: a part's reader restores them before it starts, and so does a sender that meets one.
#pragma once

#include <span>

#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// Reads the batches again that are needed, unwritten and not in this process's memory, and writes them. Requires that
/// the flow's write lock is not held.
core::Result<void> restore_part_batches(Flow& flow);

/// Requires the flow's write lock.
/// @param rows in ascending order, as they were committed, with their records
core::Result<void> replace_locators(Flow& flow, std::span<const core::BatchRow> rows);

}  // namespace flexi::pipeline
