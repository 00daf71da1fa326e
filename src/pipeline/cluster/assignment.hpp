// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which process runs which endpoint. Every process computes the same result from the same rows, so there is no
// coordinator.

#include <map>

#include "core/shared_journal.hpp"
#include "pipeline/cluster/parts.hpp"

namespace flexi::pipeline {

/// The row of a lease, or that of a new one.
core::LeaseRow find_lease(const core::Members& members, core::RowId endpoint, std::int64_t slot);
/// The unexpired process that holds the lease, if any.
const core::NodeRow* holder_of(const core::Members& members, const core::LeaseRow& lease);

/// The process that should hold slot 0 of each endpoint that any process offers. An endpoint stays where it is, unless
/// its holder has at least two more than another.
/// @param max_silence a process that has been silent for longer gets nothing new, because it may be dead
std::map<core::RowId, std::string> assign(const core::Members& members, std::chrono::milliseconds max_silence);

/// The same, including the endpoints of parts, which a process offers by offering their roots. The parts of each action
/// spread evenly, and all endpoints of a part go to one process if that offers them.
std::map<core::RowId, std::string> assign(const core::Members& members, std::chrono::milliseconds max_silence,
                                          const Layout& layout);

}  // namespace flexi::pipeline
