// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <future>
#include <optional>

#include "connectors/postgres/changes/replication_connection.hpp"

namespace flexi::connectors::postgres {

/// Opens the further connections of a first snapshot while the source checks its tables. It only saves time: the source
/// opens a missing connection itself, and reports why that fails.
/// Lifetime/threads: the source's thread; the connections may outlive it
class EarlyConnections {
 public:
  explicit EarlyConnections(const core::Intake& intake) : intake_(intake) {}
  ~EarlyConnections() {
    is_cancelled_ = true;
    allow_catalog();
  }

  /// @param address outlives it
  void start(const TableAddress& address);
  /// Called once the source has its first connection.
  void allow_catalog() {
    is_catalog_allowed_ = true;
    is_catalog_allowed_.notify_all();
  }

  std::optional<ReplicationConnection> take_replication();
  /// The server has already planned its queries for the state of a table.
  std::optional<Catalog> take_catalog();

 private:
  const core::Intake& intake_;
  std::atomic<bool> is_cancelled_ = false, is_catalog_allowed_ = false;
  std::future<std::optional<ReplicationConnection>> replication_;
  std::future<std::optional<Catalog>> catalog_;  ///< last, because its destructor waits for the thread
};

}  // namespace flexi::connectors::postgres
