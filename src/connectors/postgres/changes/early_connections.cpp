// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/early_connections.hpp"

#include <chrono>
#include <utility>

#include "connectors/postgres/changes/table_state.hpp"

namespace flexi::connectors::postgres {

namespace {

template <class Connection>
std::optional<Connection> await_early(std::future<std::optional<Connection>>& opening, const core::Intake& intake) {
  while (opening.valid() && !intake.stopping())
    if (opening.wait_for(std::chrono::milliseconds(100)) == std::future_status::ready) return opening.get();
  return std::nullopt;
}

}  // namespace

void EarlyConnections::start(const TableAddress& address) {
  using Promise = std::promise<std::optional<ReplicationConnection>>;
  // In turn, so that the catalog does not take the last connection that the server allows.
  const auto open = [this, &address, timeout = intake_.stall_timeout()](Promise promise) -> std::optional<Catalog> {
    const auto interrupted = [this] { return is_cancelled_.load(); };
    auto replication = ReplicationConnection::try_open(address, interrupted, timeout);
    const bool is_refused = !replication;
    promise.set_value(std::move(replication));
    is_catalog_allowed_.wait(false);
    if (is_refused || is_cancelled_) return std::nullopt;
    auto catalog = Catalog::open(address, interrupted, timeout);
    if (!catalog || !TableState::read(catalog.value(), {}, "")) return std::nullopt;
    return std::move(catalog).value();
  };
  Promise promise;
  replication_ = promise.get_future();
  catalog_ = std::async(std::launch::async, open, std::move(promise));
}

std::optional<ReplicationConnection> EarlyConnections::take_replication() {
  auto replication = await_early(replication_, intake_);
  if (replication) replication->connection->set_interrupted([&intake = intake_] { return intake.stopping(); });
  return replication;
}

std::optional<Catalog> EarlyConnections::take_catalog() {
  auto catalog = await_early(catalog_, intake_);
  if (catalog) catalog->connection().set_interrupted([&intake = intake_] { return intake.stopping(); });
  return catalog;
}

}  // namespace flexi::connectors::postgres
