// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests about a session whose command gets no answer. Every user may see and end its own operations; who holds a
// lock is visible only with the privilege inprog.

#include <optional>
#include <string>

#include "connectors/mongodb/connection.hpp"

namespace flexi::connectors::mongodb {

struct SessionId {
  Address server;    ///< with Connection::direct_uri()
  std::string lsid;  ///< the bytes of a document
};

/// On a new connection, ends its operations, cursors and transaction.
void kill_session(const SessionId& session);

/// On a new connection, as a runtime::LockCheck.
std::optional<std::string> find_awaited_lock(const SessionId& session);
/// Likewise, on this connection.
/// @param filter selects among the user's own operations
std::optional<std::string> find_awaited_lock(Connection& connection, const Document& filter);

}  // namespace flexi::connectors::mongodb
