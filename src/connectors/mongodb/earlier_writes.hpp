// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/connection.hpp"

namespace flexi::connectors::mongodb {

/// Opens a connection for writes whose order matters. The server finishes a command even after its client has timed out
/// or was killed, so this waits for the updates and deletes that the same user and appName have running at the address:
/// they could overwrite later ones.
/// @return unavailable if they take longer than a write may
core::Result<std::unique_ptr<Connection>> open_after_earlier_writes(const Address& address);

}  // namespace flexi::connectors::mongodb
