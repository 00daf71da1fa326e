// SPDX-License-Identifier: Apache-2.0
#pragma once

// A correction is a dead letter that was replayed with another payload. It is stored as a later occurrence of the
// message's id, addressed to one destination, so the newest such occurrence is what that destination last got.

#include <span>

#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// The messages as a destination last got them.
/// @param originals with their context
/// @param parts     of the action, in order
/// @param to        the destination's cursor in the first part
/// @return conflict if retention has deleted a correction, but not its original
core::Result<core::Batch> with_corrections(const core::Batch& originals, std::span<Flow* const> parts, core::RowId to);

}  // namespace flexi::pipeline
