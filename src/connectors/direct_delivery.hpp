// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/handler.hpp"

namespace flexi::connectors {

/// The short way of an action's messages to its only destination, for those that their source gives again until it is told that they are
/// taken: they go there first, and then it is written that it has them. The long way writes each into the queue, and takes it out again.
/// Lifetime/threads: one thread
class DirectDelivery {
 public:
  virtual ~DirectDelivery() = default;

  struct Look {
    std::int64_t waiting = 0;   ///< messages in the queue, for this destination: what came first goes first
    std::vector<bool> known{};  ///< by id, where none waits: the queue had it
  };
  virtual core::awaitable<core::Result<Look>> look(std::vector<core::MessageId> ids) = 0;

  /// @return ok: the destination has it for good
  virtual core::awaitable<core::Result<core::Reply>> deliver(core::Request request, core::CallContext context) = 0;

  struct Delivered {
    core::MessageId id;
    core::Json payload;
    core::Timestamp accepted_at{};
  };
  /// Committed when it returns ok: from then on they are known, and counted.
  /// @param hops where they came from
  virtual core::awaitable<core::Result<void>> note(std::vector<Delivered> messages, std::string hops) = 0;
};

}  // namespace flexi::connectors
