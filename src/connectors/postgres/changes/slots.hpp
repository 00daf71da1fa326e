// SPDX-License-Identifier: Apache-2.0
#pragma once

// For `flexiconnect slots`. The address is that of a source, or of its database.

#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::postgres {

struct SlotRow {
  std::string name, state;  ///< "active", "inactive" or "lost"
  std::int64_t retained_bytes = 0;
};

/// The database's logical replication slots.
core::Result<std::vector<SlotRow>> list_slots(drivers::Endpoint endpoint);
/// Also drops the publication of the same name.
/// @return not_found; unavailable while it is being read
core::Result<void> drop_slot(drivers::Endpoint endpoint, const std::string& name);

}  // namespace flexi::connectors::postgres
