// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/early_connection.hpp"

#include <utility>

#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/sql_tables.hpp"
#include "runtime/async/wait_observer.hpp"
#include "tables/write/table_store.hpp"

namespace flexi::apps {

namespace {

/// Null: the address is not that of a server.
core::Result<std::unique_ptr<tables::ReplaceableTable>> open_any_server_table(const std::string& url) {
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(url));
  if (!is_database(url) || to.scheme == "adbc" || connector_of(to)->addressing.path_is_file) return nullptr;
  FLEXI_TRY(const auto table_url, lacks_table(url) ? with_table(url, "any") : url);
  return open_sql_table(table_url);
}

}  // namespace

EarlyConnection::EarlyConnection(const std::string& url) {
  auto opened = open_any_server_table(url);
  if (!opened || !opened.value()) return;
  table_ = std::move(opened).value();
  thread_ = std::jthread([&store = table_->table_store(), waits = runtime::WaitObserver::current()] {
    const runtime::WaitObserver::Scope scope(waits);
    if (!store.connect({}) || !store.release()) store.disconnect();
  });
}

void EarlyConnection::wait() {
  if (thread_.joinable()) thread_.join();
}

}  // namespace flexi::apps
