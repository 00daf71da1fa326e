// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "connectors/postgres/shared_listener.hpp"
#include "connectors/postgres/table.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/polling_pool.hpp"

namespace flexi::connectors::postgres {

/// Overrides the session's settings with which values lose digits, or are read differently by another server.
inline constexpr const char* kExactOutput = R"(
SELECT set_config(name, wanted, false) FROM (VALUES
  ('datestyle', 'ISO', current_setting('datestyle') NOT LIKE 'ISO%'),
  ('intervalstyle', 'postgres', current_setting('intervalstyle') = 'sql_standard'),
  ('bytea_output', 'hex', current_setting('bytea_output') <> 'hex'),
  ('extra_float_digits', '3', current_setting('extra_float_digits')::int < 1)) AS setting(name, wanted, differs) WHERE differs)";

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
