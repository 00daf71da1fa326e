// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources: it includes libpq's header.
#pragma once

#include "drivers/postgres/libpq.hpp"

namespace flexi::drivers::postgres {

/// Closes a connection, and cancels its statement if one is running. It does not wait for the server.
struct Finish {
  /// Cancelling a commit that waits for a synchronous standby would make its rows visible although no standby has them.
  bool cancels = true;
  void operator()(PGconn* connection) const;
};

}  // namespace flexi::drivers::postgres
