// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "apps/sync/source_parts.hpp"

namespace flexi::apps {

/// How many rows a run will read of each part, as far as that can be learnt in about a second.
/// @param states of the destination: the cursor of such a table reads only some rows
/// @return 0 for a part if it is unknown
std::vector<std::int64_t> estimate_rows(const SourceParts& source, const std::vector<tables::SyncState>& states);

}  // namespace flexi::apps
