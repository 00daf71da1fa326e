// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "connectors/kafka/client.hpp"
#include "connectors/kafka/id_set.hpp"
#include "core/destination.hpp"

namespace flexi::connectors::kafka {

/// An idempotent producer that sends records in rounds. In each partition, Kafka stores a prefix of a round: librdkafka
/// retries without a time limit, and stops for good at the first request that a broker refuses. After that the producer
/// must be replaced. With a `transactional.id`, a round is one transaction, which stores all of it or nothing.
/// Lifetime/threads: one thread
class Producer {
 public:
  /// The outcome of one record of the round.
  struct Report {
    IdDigest id;
    std::int32_t partition = 0;
    std::size_t bytes = 0;  ///< an upper bound of its size in a request
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR__IN_PROGRESS;
    std::int64_t offset = -1;
    bool maybe_stored = true;
  };

  explicit Producer(const Address& address);

  core::Result<void> open();
  /// Between rounds only.
  core::Result<void> select_topic(const Address& address);
  std::size_t topic_count() const { return other_topics_.size() + 1; }
  bool knows_partitions() const { return !partitions_.empty(); }
  Client& client() { return client_; }
  bool is_transactional() const { return client_.address().properties.contains("transactional.id"); }
  /// Fences earlier producers with the same id, and settles their open transaction. Required before refresh(); a call
  /// that times out can be repeated.
  /// @return unimplemented if the login or the cluster allows no transactions
  core::Result<void> init_transactions(Clock::time_point deadline);
  /// Looks up the partitions; required before the first round.
  /// @return their end offsets
  core::Result<Offsets> refresh(Clock::time_point deadline);

  /// Copies the record and queues it.
  /// @return false: it was not added, and must wait for the next round
  bool add(const core::Outgoing& outgoing, core::Timestamp timestamp);
  /// @return whether all records of the round have an outcome
  bool wait(Clock::time_point deadline);
  std::span<const Report> reports() const { return reports_; }
  /// Requires that wait() has returned true.
  void end_round();

 private:
  enum class Sequence : std::uint8_t { unknown, first_in_flight, established };
  rd_kafka_resp_err_t produce(const core::Outgoing& outgoing, core::Timestamp timestamp, Report& report);
  /// @return whether the transaction has an outcome
  bool end_transaction(Clock::time_point deadline);
  void on_delivery(const rd_kafka_message_t& message);

  Client client_;
  std::vector<Sequence> partitions_;
  std::map<std::string, std::vector<Sequence>> other_topics_;
  std::size_t round_number_;  ///< selects the partition of keyless records
  std::vector<Report> reports_;
  std::size_t in_flight_ = 0;
  bool in_transaction_ = false;
};

}  // namespace flexi::connectors::kafka
