// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "connectors/postgres/schema/schema_pair.hpp"

namespace flexi::connectors::postgres {

/// What gives the destination a part of the source's DatabaseAccess.
struct AccessRepair {
  std::string statement;
  bool is_automatic = false;  ///< otherwise our role may not run it, or it is the user's decision
};

core::Result<std::vector<AccessRepair>> find_access_repairs(SchemaPair& pair);
/// Runs the automatic ones. A review finds what remains.
core::Result<void> repair_access(SchemaPair& pair);

}  // namespace flexi::connectors::postgres
