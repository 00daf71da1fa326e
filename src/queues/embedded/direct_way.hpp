// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/direct_delivery.hpp"
#include "queues/embedded/queue_state.hpp"

namespace flexi::queues::embedded {

/// Past the queue, which still knows the ids and keeps the ledger.
class DirectWay final : public DirectDelivery {
 public:
  /// @param name the messages' action in the queue: "orders@kafka://…"
  DirectWay(drivers::sqlite::Database& database, QueueState& state, std::string name, core::Handler& destination)
      : database_(database), state_(state), name_(std::move(name)), destination_(destination) {}

  core::awaitable<core::Result<Look>> look(std::vector<core::MessageId> ids) override;
  core::awaitable<core::Result<core::Reply>> deliver(core::Request request, core::CallContext context) override;
  core::awaitable<core::Result<void>> note(std::vector<Delivered> messages, std::string hops) override;

 private:
  drivers::sqlite::Database& database_;
  QueueState& state_;
  const std::string name_;
  core::Handler& destination_;
};

}  // namespace flexi::queues::embedded
