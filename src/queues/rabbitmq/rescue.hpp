// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <map>

#include "core/timestamp.hpp"
#include "queues/rabbitmq/recovering_connection.hpp"

namespace flexi::queues::rabbitmq {

/// A time in which a queue's deliveries were lost though this process lived on.
struct Break {
  core::Timestamp begin{};
  std::optional<core::Timestamp> end{};  ///< none: it is not consumed again yet
  std::uint32_t seen = 0;                ///< dead letters that were looked at and left
};

/// Puts back into their queues the messages that RabbitMQ dead-lettered for the delivery limit while a connection was
/// broken: nobody died of them. What a process does die of has no such witness, and stays a dead letter. It is for
/// queues whose messages have come again often: a look costs a connection, and keeps operators waiting where there are
/// many letters.
/// Lifetime/threads: on the executor; stop() before it is destroyed
class Rescue {
 public:
  Rescue(boost::asio::any_io_executor executor, const Shared& shared);

  /// The queue's deliveries are lost.
  void lost(const WorkQueue& work);
  /// It is consumed again.
  void consumed(const WorkQueue& work);
  core::awaitable<void> stop();

 private:
  core::awaitable<void> run();

  const Shared& shared_;
  runtime::TaskScope scope_;
  boost::asio::steady_timer pause_;
  std::map<const WorkQueue*, Break> breaks_;
  std::int64_t scans_ = 0;
  bool running_ = false, stopping_ = false;
};

}  // namespace flexi::queues::rabbitmq
