// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/connection.hpp"

namespace flexi::connectors::mongodb {

/// Opens a connection for writes whose order matters. The server finishes a command even after its client has timed out
/// or was killed, so this waits for the updates and deletes that the same user and appName have running at the address:
/// they could overwrite later ones.
/// @return unavailable if they take longer than a write may
core::Result<std::unique_ptr<Connection>> open_after_earlier_writes(const Address& address);

/// The appName of a writer's connection for pipelines without a transaction.
std::string pipeline_application(const Connection& connection, std::string_view writer);
/// Waits until the server has closed the connections with this appName, whose sockets may hold further commands. One
/// that stays idle for two seconds has none: the server has merely not noticed that its client is gone.
/// @return false if the server does not show its connections; unavailable as above
core::Result<bool> wait_for_earlier_pipelines(Connection& connection, const Address& address,
                                              const std::string& application);

}  // namespace flexi::connectors::mongodb
