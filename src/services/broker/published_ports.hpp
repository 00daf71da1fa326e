// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/dead_letters.hpp"
#include "core/handler.hpp"
#include "core/published_store.hpp"
#include "runtime/telemetry/log_sink.hpp"
#include "runtime/telemetry/metrics.hpp"
#include "services/broker/queue_watch.hpp"

namespace flexi::services::broker {

struct PublishedOptions {
  std::vector<std::string> actions{};       ///< whose messages are followed: those whose store can be asked
  std::chrono::milliseconds hold{142'000};  ///< how long a message may be in a consumer's hand, at most
  std::int64_t prefetch = 200;              ///< messages that one consumer may have in hand
  unsigned letters = 10'000;                ///< dead letters that are looked at
};

/// What is asked and where; everything outlives the messages.
struct PublishedPorts {
  core::Handler& publisher;  ///< of a queue that is not ours: an answer means that the queue has the message
  core::PublishedStore& store;
  core::DeadLetters& letters;  ///< of that queue
  /// What waits, by action.
  std::function<core::awaitable<core::Result<std::map<std::string, QueueSight>>>(core::CallContext)> sights;
  boost::asio::any_io_executor executor;
  runtime::LogSink& log;
  runtime::Metrics& metrics;
  std::function<core::Timestamp()> now = [] { return std::chrono::system_clock::now(); };
  std::function<QueueWatch::Time()> ticks = [] { return std::chrono::steady_clock::now(); };
};

inline constexpr std::chrono::milliseconds kAskFor(2000);  ///< for one question to a store or to the queue

/// A call without anything of its caller's but the time.
inline core::CallContext within(const core::CallContext& context, std::chrono::milliseconds most) {
  core::CallContext own;
  own.deadline = context.deadline;
  return own.limited_to(most);
}

}  // namespace flexi::services::broker
