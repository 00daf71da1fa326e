// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connectors/postgres/table.hpp"
#include "drivers/endpoint/connection_pool.hpp"

namespace flexi::connectors::postgres {

/// Equal for addresses whose connections are interchangeable.
std::string login_key(const TableAddress& address);

/// Lends a destination a connection for one delivery. Destinations keep no state in a session, as they must also work
/// behind PgBouncer.
class SharedConnection {
 public:
  using Pointer = std::unique_ptr<pg::BlockingConnection>;

  /// @param address outlives it
  /// @param interrupted as for connect()
  explicit SharedConnection(const TableAddress& address, std::function<bool()> interrupted = {});

  /// @return whether what the destination has read from the database before still holds
  core::Result<bool> borrow(Pointer& connection);
  void give_back(Pointer connection);
  /// Closes it, after an error.
  void discard(Pointer connection);

 private:
  const TableAddress& address_;
  const std::function<bool()> interrupted_;
  drivers::ConnectionPool<pg::BlockingConnection> pool_;
};

}  // namespace flexi::connectors::postgres
