// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// If the job has masks, tells the engine which tables and columns it may not add unasked. A first run takes them all.
/// @param job has an input for each part
/// @param lists_states otherwise the sink is asked for each table
core::Result<void> guard_additions(engine::SyncJob& job, const SourceParts& source,
                                   const services::broker::CustomActionOptions& action, bool lists_states);

}  // namespace flexi::apps
