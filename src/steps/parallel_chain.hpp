// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "steps/chain.hpp"

namespace flexi::steps {

/// Spreads a backlog over up to four cores, if the steps allow that. The outputs keep their order. Its threads start
/// with the first backlog.
std::unique_ptr<core::Steps> in_parallel(std::unique_ptr<Chain> chain);

}  // namespace flexi::steps
