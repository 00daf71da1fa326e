// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <array>
#include <chrono>
#include <span>

#include "connectors/kafka/client.hpp"

namespace flexi::connectors::kafka {

/// Reads assigned partitions in batches, with bounded read-ahead. It never commits offsets by itself.
/// Lifetime/threads: one thread
class Consumer {
 public:
  static constexpr std::size_t kMaxFetchRecords = 1'024;

  explicit Consumer(const Address& address);
  ~Consumer() { release_messages(); }

  core::Result<void> open(Client::Callbacks callbacks);
  Client& client() { return client_; }
  core::Result<void> assign(const Offsets& start);
  void unassign();

  /// Waits for the first message only. The result includes errors and end-of-partition events, and is valid until the
  /// next call.
  std::span<rd_kafka_message_t* const> fetch(std::size_t max_records, std::chrono::milliseconds timeout);
  /// Makes fetch() return; for callbacks.
  void interrupt() { rd_kafka_queue_yield(queue_.get()); }

 private:
  void take(std::size_t max_records, std::chrono::milliseconds timeout);
  void wake_fetchers();
  void release_messages();

  Client client_;
  Owned<rd_kafka_queue_t> queue_;
  Offsets assigned_;
  std::array<rd_kafka_message_t*, kMaxFetchRecords> messages_{};
  std::size_t count_ = 0;
  std::size_t read_ahead_records_ = 0, read_ahead_bytes_ = 0;
  std::size_t records_since_wake_ = 0, bytes_since_wake_ = 0;
};

}  // namespace flexi::connectors::kafka
