// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes batches to a topic, once and in order per key.
//
// Invariants: one round is in flight at a time. A round that outlasts deliver() stays with its producer, which alone
//   can retry it without duplicates; the next call waits for it, unless the broker keeps closing the connection. A
//   record is rejected only if Kafka refused it in a request of its own. In a cluster, each round is a transaction
//   whose id names the destination, so that a new owner fences the former one.
// Format: each record has its id in the header X-Flexi-Id. For the checkpoint and recovery, see recovery.hpp.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/kafka/avro_records.hpp"
#include "connectors/kafka/producer.hpp"
#include "connectors/kafka/recovery.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::kafka {

/// Lifetime/threads: one thread, except for the constructor
class TopicWriter {
 public:
  /// The rest is for a last metadata request.
  static constexpr auto kDeliveryTimeout = core::Destination::kTimeout - std::chrono::milliseconds(1'000);
  static constexpr std::chrono::seconds kLastRoundStart{2};

  struct Options {
    Address address;
    bool keep_event_times = true, may_use_transactions = true;
    std::size_t max_topics = 0;  ///< that a template keeps open
    RecordFormat format{};

    static core::Result<Options> of(const drivers::Endpoint& to);
  };

  /// What is known about a topic, beyond the life of one producer.
  struct Topic {
    explicit Topic(core::Timestamp created_at) : recovery(created_at) {}
    Recovery recovery;
    Offsets ends;  ///< after the last acknowledged record of each partition
    bool connected = false;
    Clock::time_point refreshed_at{};
  };

  /// @param diagnostics outlives it
  TopicWriter(Options options, const core::Diagnostics& diagnostics);

  const Address& address() const { return address_; }
  const RecordFormat& format() const { return encoder_.format(); }
  Recovery& recovery() const { return topic_->recovery; }
  /// Kafka counts its own epochs, so no token is needed.
  void set_fence(std::string_view writer);
  /// Changes the topic, and keeps the connections. No round may be in flight.
  /// @param name Address::name
  void select(std::string topic, std::string name, std::shared_ptr<Topic> state);
  /// Asks once for the topic's metadata, if there is a producer.
  core::Result<void> check_topic();
  /// Sets the checkpoint to the topic's end offsets.
  core::Result<void> start_at_end(Clock::time_point deadline);
  /// As Destination::deliver(), in a call that began at `started`.
  core::Result<void> deliver(const core::Delivery& delivery, Clock::time_point started);
  core::Result<void> finish_late_round(Clock::time_point deadline);
  // As in core/destination_traits.hpp.
  bool suspects_record() const { return is_round_abandoned_; }
  bool is_at_fault(const core::Outgoing& record);
  void release();

 private:
  bool leaders_answer() const;
  core::Error abandon_round();
  core::Result<void> connect(Clock::time_point deadline);
  core::Result<void> fence_former_producers(Clock::time_point deadline);
  bool sends_event_time(const core::Outgoing& outgoing) const;
  core::Result<void> send_round(std::span<core::Outgoing> records, Clock::time_point deadline);
  core::Result<void> end_round();
  core::Result<void> handle_failure(const Producer::Report& cause);

  const core::Diagnostics& diagnostics_;
  Address address_;
  const bool keep_event_times_, may_use_transactions_;
  const std::size_t max_producer_topics_;  ///< librdkafka frees closed topics only with their producer
  AvroEncoder encoder_;
  /// Shared, because the caller may close it at any time.
  std::shared_ptr<Topic> topic_ = std::make_shared<Topic>(std::chrono::system_clock::now());
  std::unique_ptr<Producer> producer_;
  bool is_fencing_ = false;             ///< it has initialised its transactions
  std::vector<core::Outgoing*> round_;  ///< parallel to Producer::reports(); empty for a round of an earlier call
  std::size_t round_limit_ = kMaxBatchRecords;
  bool is_round_abandoned_ = false;
  bool event_times_refused_ = false;  ///< the rest of this batch gets the current time
};

}  // namespace flexi::connectors::kafka
