// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include "core/dead_letters.hpp"
#include "queues/rabbitmq/amqp.hpp"
#include "queues/rabbitmq/recovering_connection.hpp"

namespace flexi::queues::rabbitmq {

/// Looks at queues from outside, over a connection of its own for each operation: dead letters and depths.
///
/// Dead letters are taken with basic.get, unacknowledged, and given back. Who does so holds a lock, an exclusive queue, so
/// that each sees all of them; a process that dies gives back both.
/// Lifetime/threads: on the executor
class QueueAdministration {
 public:
  QueueAdministration(boost::asio::any_io_executor executor, const Shared& shared) : executor_(std::move(executor)), shared_(shared) {}

  core::awaitable<core::Result<core::DeadLetterPage>> list(unsigned limit, std::string cursor, core::CallContext context);
  core::awaitable<core::Result<core::DeadLetter>> get(core::DeadLetterKey key, core::CallContext context);
  enum class Fate { replay, discard };
  /// Every dead letter that `key` means.
  /// @param payload of a replay: takes the place of theirs
  core::awaitable<core::Result<void>> end(core::DeadLetterKey key, Fate fate, std::optional<std::string> payload, core::CallContext context);
  core::awaitable<core::Result<core::DeadLettersSwept>> sweep(core::DeadLetterSweep what, core::CallContext context);
  core::awaitable<core::Result<std::vector<QueueDepth>>> depths(core::CallContext context);
  /// Deletes every exchange and queue.
  core::awaitable<core::Result<void>> remove_topology(core::CallContext context);
  /// As depths() was told; empty: it did not get so far.
  const std::string& server_version() const { return server_version_; }

 private:
  boost::asio::any_io_executor executor_;
  const Shared& shared_;
  std::string server_version_;
};

}  // namespace flexi::queues::rabbitmq
