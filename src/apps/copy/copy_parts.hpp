// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "apps/copy/copy.hpp"

namespace flexi::apps {

/// The request with complete addresses. If each file has its own table, there is one for each file.
core::Result<std::vector<CopyRequest>> parts_of_copy(CopyRequest request);

using RunPart = std::function<core::Result<Copied>(std::size_t index, const CopyObserver&)>;
/// Runs them in turn, until one does not reach the end of its source.
/// @return their sum
core::Result<Copied> run_parts(std::span<const CopyRequest> parts, const CopyObserver& observer, const RunPart& run);

}  // namespace flexi::apps
