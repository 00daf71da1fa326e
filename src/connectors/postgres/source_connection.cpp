// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/source_connection.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "connectors/postgres/shared_connection.hpp"
#include "drivers/endpoint/shared_by_key.hpp"
#include "drivers/postgres/lock_check.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kSourceSetupTimeout{30};

/// The session's settings with which values lose digits, or are read differently by another server.
constexpr const char* kSelectInexactSettings = R"(
SELECT name, wanted FROM (VALUES
  ('datestyle', 'ISO', current_setting('datestyle') NOT LIKE 'ISO%'),
  ('intervalstyle', 'postgres', current_setting('intervalstyle') = 'sql_standard'),
  ('bytea_output', 'hex', current_setting('bytea_output') <> 'hex'),
  ('extra_float_digits', '3', current_setting('extra_float_digits')::int < 1)) AS setting(name, wanted, differs)
WHERE differs)";

Result<std::string> identify_server(const TableAddress& address, pg::BlockingConnection& connection) {
  constexpr const char* kSelectInstance =
      "SELECT extract(epoch FROM pg_postmaster_start_time()) || ' ' || oid FROM "
      "pg_database WHERE datname = current_database()";
  auto found = connection.run(kSelectInstance, kSourceSetupTimeout);
  if (!found) return about(address, std::move(found).error());
  return std::string(found.value().text(0, 0));
}

}  // namespace

Result<void> configure_for_reading(pg::BlockingConnection& connection, const TableAddress& address,
                                   std::chrono::milliseconds stall_timeout) {
  const auto inexact = connection.run(kSelectInexactSettings, kSourceSetupTimeout);
  if (!inexact) return about(address, inexact.error());
  auto settings = pg::stall_limits(stall_timeout);
  for (int row = 0; row < inexact.value().size(); ++row)
    settings.emplace(inexact.value().text(row, 0), inexact.value().text(row, 1));
  const auto configured = connection.configure(settings, kSourceSetupTimeout);
  if (!configured) return about(address, configured.error());
  return core::ok();
}

Result<std::unique_ptr<pg::BlockingConnection>> connect_for_reading(const TableAddress& address,
                                                                    const std::function<bool()>& interrupted,
                                                                    std::chrono::milliseconds stall_timeout) {
  FLEXI_TRY(auto connection, connect(address, interrupted));
  FLEXI_TRY(configure_for_reading(*connection, address, stall_timeout));
  return connection;
}

SourceConnection::SourceConnection(const TableAddress& address, core::Intake& intake)
    : address_(address), intake_(intake),
      pool_({.name = address.name,
             .login = login_key(address),
             .interrupted = [&intake] { return intake.stopping(); },
             .connect =
                 [&address, &intake](const auto& interrupted) {
                   return connect_for_reading(address, interrupted, intake.stall_timeout());
                 },
             .identify = [&address](auto& connection) { return identify_server(address, connection); }}) {}

Result<void> SourceConnection::borrow(Table& table) {
  FLEXI_TRY(pool_.borrow(table.connection));
  if (address_.table.empty() || !pool_.is_congested()) return core::ok();
  auto locked = table.connection->run("SELECT set_config('lock_timeout', '100', true); SELECT FROM " + address_.table +
                                          " LIMIT 0",
                                      kSourceSetupTimeout);
  if (!locked && table.connection->is_broken()) return about(address_, std::move(locked).error());
  if (locked || table.connection->state() != "55P03") return core::ok();  // the poll explains other errors
  const auto lock = pg::find_table_lock(*table.connection, {address_.table});
  give_back(table);
  return core::unavailable(address_.name + ": the table is locked, and reading resumes once it is free" +
                           (lock.empty() ? "" : ": " + lock));
}

Result<void> SourceConnection::listen(Table& table, const std::string& channel) try {
  channel_ = channel;
  if (channel.empty()) return core::ok();
  FLEXI_TRY(const bool is_pooled, table.connection->is_pooled(kSourceSetupTimeout));
  if (is_pooled) {
    intake_.report_notice(address_.name +
                          ": NOTIFY is not used through a connection pooler, so new rows are found by polling");
  } else if (pool_.is_shared()) {
    listener_ = drivers::shared_by_key<SharedListener>(login_key(address_), address_);
  } else {
    const auto listening = table.connection->listen(channel, kSourceSetupTimeout);
    if (!listening) return about(address_, listening.error());
  }
  return core::ok();
} catch (const std::system_error& error) {
  return core::unavailable(address_.name + ": the system allows no more threads, and LISTEN needs one: raise the limit",
                           error.what());
}

Result<void> SourceConnection::wait_for_notification(Table& table, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kStopCheckInterval{250};
  if (listener_) {
    while (timeout.count() > 0 && !intake_.stopping() &&
           !listener_->wait(channel_, notifications_, std::min(timeout, kStopCheckInterval)))
      timeout -= kStopCheckInterval;
  } else if (pool_.is_shared()) {
    intake_.sleep(timeout);
  } else if (auto waited = table.connection->wait_for_notice(timeout); !waited) {
    return about(address_, std::move(waited).error());
  }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
