// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <unordered_map>

#include "core/error.hpp"
#include "drivers/amqp/message.hpp"
#include "queues/driver_names.hpp"

namespace flexi::queues::rabbitmq {

/// What tells a message from others, without what RabbitMQ notes on it from delivery to delivery.
struct Identity {
  std::size_t hash = 0;
  bool certain = false;  ///< it has an id: else another message may look just like it
};
Identity identity_of(const Message& message);

/// One message that this process carries out, or has carried out.
struct Run {
  Identity identity{};                   ///< the same each time it is delivered
  std::uint64_t tag = 0;                 ///< of its newest delivery
  bool lost = false;                     ///< that delivery's channel is gone: RabbitMQ has the message again
  bool ended = false;                    ///< nobody is at it any more
  std::optional<core::Error> failure{};  ///< what came of it, where it has still to be put aside
  std::chrono::steady_clock::time_point lost_at{};
};

/// The runs of one queue. A message whose channel breaks comes again, to this process or to another one: here it is
/// recognised, so that it is not begun a second time, and its new delivery ends as the first one does. That holds for
/// what ended, too: an acknowledgement that was under way when the connection broke may be lost. Each run ends one
/// delivery only, unless its message is certain: of two that look alike none is taken for the other.
/// Lifetime/threads: one thread; a Handle is good until end() or forget()
class Runs {
 public:
  using Handle = std::list<Run>::iterator;

  /// @param prefetch as many deliveries may be unacknowledged at once, so as many acknowledgements may be lost at once
  explicit Runs(std::size_t prefetch) : prefetch_(prefetch) {}

  Handle begin(Identity identity, std::uint64_t tag);
  /// @return the lost run of the message that was delivered again; it has this delivery now. Where it `ended`, who asks
  /// goes on with it
  std::optional<Handle> again(Identity identity, std::uint64_t tag);
  void end(Handle run, std::optional<core::Error> failure = {});
  /// It was never begun.
  void forget(Handle run);
  /// The channel is gone, and with it every delivery.
  void lose();

 private:
  void trim(std::list<Run>& runs, std::size_t most);
  void unlist(Handle run);

  const std::size_t prefetch_;
  /// The last two: oldest first; acknowledged, perhaps in vain, and lost before they ended.
  std::list<Run> open_, acknowledged_, ended_;
  std::unordered_multimap<std::size_t, Handle> lost_;
};

}  // namespace flexi::queues::rabbitmq
