// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "runtime/config/options.hpp"

namespace flexi::apps {

/// Turns the plain paths in an action's `from` into addresses, as `copy` does. Call it before join_hosts().
void resolve_source_paths(std::vector<runtime::NamedAddress>& sources);

}  // namespace flexi::apps
