// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <map>

#include "core/timestamp.hpp"
#include "queues/embedded/quotas.hpp"
#include "queues/embedded/waiters.hpp"
#include "queues/embedded/write_batcher.hpp"
#include "runtime/async/shards.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::queues::embedded {

struct QueueMetrics {
  explicit QueueMetrics(runtime::Metrics& m);
  runtime::Metrics::Counter published, duplicates, delivered, retried, dead_lettered, expired, refused;
  runtime::Metrics::Gauge depth, oldest_age, dead_letters;
};

/// What publisher and consumer share.
/// Lifetime/threads: any thread
struct QueueState {
  QueueState(drivers::sqlite::Database& database, runtime::Shards& shards_, runtime::LogSink& log_, runtime::Metrics& metrics_,
             std::function<core::Timestamp()> now_, QueueOptions options_)
      : options(options_), shards(shards_), log(log_), now(std::move(now_)), metrics(metrics_), table(options),
        writes(database, table, shards.executor(0), log) {}

  std::int64_t now_micros() const { return core::to_unix_micros(now()); }
  /// Of a message that failed.
  QueueOptions options_of(std::string_view action) const {
    std::lock_guard lock(mutex_);
    const auto found = of_actions_.find(action.substr(0, action.find('@')));
    return found == of_actions_.end() ? options : found->second;
  }
  void set_options(std::map<std::string, QueueOptions, std::less<>> of_actions) {
    std::lock_guard lock(mutex_);
    of_actions_ = std::move(of_actions);
  }
  /// A message left the queue and the dead letters.
  void forget(const Message& message) { release({message.action, 1, std::ssize(message.payload)}); }
  void release(const Freed& freed) {
    auto& usage = quotas.of(freed.action);
    usage.messages -= freed.messages;
    usage.bytes -= freed.bytes;
  }

  const QueueOptions options;
  runtime::Shards& shards;
  runtime::LogSink& log;
  const std::function<core::Timestamp()> now;
  QueueMetrics metrics;
  QueueTable table;
  WriteBatcher writes;
  Waiters waiters;
  Quotas quotas;
  std::atomic<std::int64_t> dead{0};
  std::atomic<std::int64_t> publishing{0}, publishing_bytes{0};

 private:
  mutable std::mutex mutex_;
  std::map<std::string, QueueOptions, std::less<>> of_actions_;  ///< where an action has attempts of its own
};

}  // namespace flexi::queues::embedded
