// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "connectors/postgres/shared_listener.hpp"
#include "connectors/postgres/table.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/polling_pool.hpp"

namespace flexi::connectors::postgres {

/// Makes the session write values exactly.
/// @param stall_timeout core::Intake::stall_timeout()
core::Result<void> configure_for_reading(pg::BlockingConnection& connection, const TableAddress& address,
                                         std::chrono::milliseconds stall_timeout);
/// Opens a connection, and does the same.
core::Result<std::unique_ptr<pg::BlockingConnection>> connect_for_reading(const TableAddress& address,
                                                                          const std::function<bool()>& interrupted,
                                                                          std::chrono::milliseconds stall_timeout);

/// Gives a source's table a connection for each poll, and waits for notifications in between.
/// Lifetime/threads: as PollingPool; the arguments outlive it
class SourceConnection {
 public:
  SourceConnection(const TableAddress& address, core::Intake& intake);

  core::Result<void> borrow(Table& table);
  void give_back(Table& table) { pool_.give_back(table.connection); }
  /// @param channel empty: there is none
  core::Result<void> listen(Table& table, const std::string& channel);
  /// After give_back(). Also ends when the source stops.
  core::Result<void> wait_for_notification(Table& table, std::chrono::milliseconds timeout);

 private:
  const TableAddress& address_;
  core::Intake& intake_;
  drivers::PollingPool<pg::BlockingConnection> pool_;
  std::shared_ptr<SharedListener> listener_;
  std::string channel_;
  std::uint64_t notifications_ = 0;
};

}  // namespace flexi::connectors::postgres
