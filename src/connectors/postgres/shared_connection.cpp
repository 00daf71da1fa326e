// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/shared_connection.hpp"

#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

namespace {

/// The server gives up before a destination does, so that abandoned statements do not pile up behind a lock.
constexpr std::chrono::milliseconds kServerTimeout{3'250};

std::string pool_key(const TableAddress& address, bool with_login) {
  std::string key;
  for (const auto& keywords : address.hosts)
    for (const auto& [name, value] : keywords) {
      if (!with_login && name != "host" && name != "port") continue;
      core::append_sized(key, name);
      core::append_sized(key, value);
    }
  return key;
}

}  // namespace

SharedConnection::SharedConnection(const TableAddress& address, std::function<bool()> interrupted)
    : address_(address), interrupted_(std::move(interrupted)), pool_(pool_key(address, false), pool_key(address, true)) {}

core::Result<bool> SharedConnection::borrow(Pointer& connection) {
  auto loan = pool_.borrow();
  connection = std::move(loan.connection);
  if (connection) {
    connection->set_interrupted(interrupted_);
    return loan.is_continuous;
  }
  FLEXI_TRY(connection, connect(address_, interrupted_));
  if (auto set = connection->set_statement_timeout(kServerTimeout); !set) return about(address_, std::move(set).error());
  return false;
}

void SharedConnection::give_back(Pointer connection) {
  if (connection->is_broken() || connection->is_in_transaction()) return discard(std::move(connection));
  connection->set_interrupted({});
  pool_.give_back(std::move(connection));
}

void SharedConnection::discard(Pointer connection) {
  connection.reset();
  pool_.discard();
}

}  // namespace flexi::connectors::postgres
